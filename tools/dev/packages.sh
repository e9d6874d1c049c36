# Installs the packages that the build needs on Debian 12. Sourced by ./dev.

packages_file="$root/tools/dev/packages.txt"

# Starts no process unless the list or the installed packages have changed since the last check.
ensure_packages() {
  local stamp="$root/build/.packages"
  if [[ $stamp -nt $packages_file && $stamp -nt /var/lib/dpkg/status ]]; then return; fi

  local -a wanted missing=()
  mapfile -t wanted < <(grep -v -e '^#' -e '^$' "$packages_file")
  if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
    ensure_tools_by_hand "${wanted[@]}"
    return
  fi
  mapfile -t missing < <(
    dpkg-query -W -f '${db:Status-Status} ${Package}\n' "${wanted[@]}" 2>/dev/null |
      sed -n 's/^installed //p' | sort -u |
      comm -13 - <(printf '%s\n' "${wanted[@]}" | sort -u)
  )
  if ((${#missing[@]} > 0)); then install_packages "${missing[@]}"; fi
  mkdir -p "$root/build"
  touch "$stamp"
}

# Starts no services, because tests start their own servers. A subshell, so that the trap ends with it.
install_packages() (
  say "installing $# packages: $*"
  local -a as_root=()
  if (($(id -u) != 0)); then
    if ! command -v sudo >/dev/null; then
      fail "packages are missing, but installing them requires root or sudo" \
        "As root, run: apt-get update && apt-get install --no-install-recommends $*"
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
  local -a install=("${apt[@]}" install --no-install-recommends "$@")

  # A minimal image has no package lists, and old lists may contain versions that were removed.
  if compgen -G '/var/lib/apt/lists/*_Packages*' >/dev/null; then
    if quietly apt-install "${install[@]}" </dev/null; then return; fi
    say "the installation failed; updating the package lists and trying again"
  fi
  if ! quietly apt-update "${apt[@]}" update </dev/null; then
    fail "apt-get update failed; see the errors above" \
      "Without a network, install these packages in another way: $*"
  fi
  if ! quietly apt-install "${install[@]}" </dev/null; then
    fail "apt-get could not install: $*" \
      "The project is built on Debian 12. Other releases may use different names."
  fi
)

# On other distributions, packages have other names. Continues if the main tools are installed.
ensure_tools_by_hand() {
  local tool
  local -a absent=()
  for tool in clang++ cmake ninja git python3; do
    command -v "$tool" >/dev/null || absent+=("$tool")
  done
  if ((${#absent[@]} > 0)); then
    fail "this is not Debian, and these tools are missing: ${absent[*]}" \
      "Install the equivalents of these Debian packages (clang 14 or later, CMake 3.25 or later):" "$*"
  fi
  say "this is not Debian; continuing with the installed tools. The required Debian packages are:"
  say "  $*"
}
