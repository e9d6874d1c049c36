# Installs the packages that the build needs on Debian and Ubuntu. Sourced by ./dev.

packages_file="$root/tools/dev/packages.txt"
# With a shell, because the nodes would end together with a container whose command is ./dev up.
# shellcheck disable=SC2016 # For the user's shell.
in_a_container='To build in a container: docker run -it --network host -v "$PWD:/warren" -w /warren debian:12 bash. There, install micromamba and run ./dev setup toolchain'

# Starts no process unless the list or the installed packages have changed since the last check.
ensure_packages() {
  local stamp="$root/build/.packages"
  if [[ $stamp -nt $packages_file && $stamp -nt /var/lib/dpkg/status ]]; then return; fi

  check_toolchain
  local -a wanted
  mapfile -t wanted < <(grep -v -e '^#' -e '^$' "$packages_file")
  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    ensure_tools_by_hand "${wanted[@]}"
    return
  fi
  ensure_installed "${wanted[@]}"
  mkdir -p "$root/build"
  touch "$stamp"
}

# ensure_installed DEPENDENCY...: installs those that are missing. Each is written as in Debian's control files:
# `git`, or `libboost-dev (>= 1.81) | libboost1.81-dev`. apt-get takes the first choice that the system offers.
ensure_installed() {
  local dependency
  local -a missing=()
  for dependency in "$@"; do
    is_installed "$dependency" || missing+=("$dependency")
  done
  if ((${#missing[@]} > 0)); then install_packages "${missing[@]}"; fi
}

is_installed() {
  local -a choices
  local choice name relation least state version
  IFS='|' read -ra choices <<<"$1"
  for choice in "${choices[@]}"; do
    read -r name relation least <<<"${choice//[()]/}"
    while read -r state version; do # A line for each architecture.
      if [[ $state != installed ]]; then continue; fi
      if [[ -z $relation ]] || dpkg --compare-versions "$version" "$relation" "$least"; then return 0; fi
    done < <(dpkg-query -W -f '${db:Status-Status} ${Version}\n' "$name" 2>/dev/null)
  done
  return 1
}

# Starts no services, because tests start their own servers. A subshell, so that the trap ends with it.
install_packages() (
  local list
  printf -v list '%s, ' "$@"
  list=${list%, }
  say "installing $# packages: $list"
  local -a as_root=()
  if (($(id -u) != 0)); then
    if ! command -v sudo >/dev/null; then
      fail "packages are missing, but installing them requires root or sudo" \
        "As root, run: apt-get update && apt-get satisfy --no-install-recommends '$list'"
    fi
    as_root=(sudo)
    if [[ ! -t 0 ]]; then as_root+=(-n); fi
  fi
  # While this file exists, Debian packages do not start services.
  local policy=/usr/sbin/policy-rc.d
  if [[ " $* " =~ ( slapd |-server ) && ! -e $policy ]]; then
    # shellcheck disable=SC2064 # Expanded now.
    trap "${as_root[*]} rm -f $policy" EXIT
    printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$policy" >/dev/null
    "${as_root[@]}" chmod 755 "$policy"
  fi
  local -a apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -y
    -o DPkg::Lock::Timeout=300 -o Acquire::Retries=3)
  local -a install=("${apt[@]}" satisfy --no-install-recommends "$list")

  # A minimal image has no package lists, and old lists may contain versions that were removed.
  if compgen -G '/var/lib/apt/lists/*_Packages*' >/dev/null; then
    if quietly apt-install "${install[@]}" </dev/null; then return; fi
    say "the installation failed; updating the package lists and trying again"
  fi
  if ! quietly apt-update "${apt[@]}" update </dev/null; then
    fail "apt-get update failed; see the errors above" \
      "Without a network, install these packages in another way: $list"
  fi
  if ! quietly apt-install "${install[@]}" </dev/null; then
    fail "apt-get could not install: $list" \
      "The supported systems are Debian 12 and 13. Other systems may lack a package; the errors above name it." \
      "$in_a_container"
  fi
)

# On other distributions, packages have other names. Continues if the main tools are installed.
ensure_tools_by_hand() {
  local tool list
  local -a absent=()
  printf -v list '%s, ' "$@"
  for tool in ninja git python3; do
    command -v "$tool" >/dev/null || absent+=("$tool")
  done
  if ((${#absent[@]} > 0)); then
    fail "this is not Debian, and these tools are missing: ${absent[*]}" \
      "Install the equivalents of these Debian packages:" "${list%, }" \
      "$in_a_container"
  fi
  say "this is not Debian; continuing with the installed tools. The required Debian packages are:"
  say "  ${list%, }"
  say "$in_a_container"
}
