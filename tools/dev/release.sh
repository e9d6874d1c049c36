# ./dev release: all files of a release, and their tests (docs/releases.md). Sourced by ./dev, after deploy.sh.

release_help() {
  cat <<'HELP'
usage: ./dev release [--output FOLDER] [--arch ARCHITECTURE]... [--programs FOLDER]...
       ./dev release test [PART...] [--output FOLDER] [--debian-13 FOLDER]

Writes the Debian packages, the archive for any Linux, the RPM, the container image, the Helm chart, a list of the
contained software and the checksums into one folder, and prints its path.
  --output    the folder, whose earlier release is replaced. Default: build/download
  --arch      build only for amd64 or arm64. Default: both on amd64, otherwise this machine's
  --programs  take the programs from this folder, such as build/package, instead of building them. They must have been
              built on this release of Debian. Give it once for each architecture

test    tests the files in that folder, or only these parts. Most parts need root.
          contents  the checksums, the list of contained software, and the chart
          archive   runs the archive in a bare Debian 13, and in a folder without libraries. --debian-13: use this
                    system, instead of downloading one
          rpm       installs, runs, upgrades and removes the RPM with rpm --root
          image     loads the container image, and starts it as the modules of Testcontainers do
          arm64     under qemu-user: the AMQP scenarios, a cluster with amd64 nodes, and a start on their data
          workflow  checks the workflow for GitHub Actions with actionlint
HELP
}

# Prints the architecture of the programs in a folder, or in its subfolder bin.
architecture_of() {
  local folder=$1 name
  if [[ -d $folder/bin ]]; then folder+=/bin; fi
  for name in warrend warrenctl warren-inspect warren-{wall-clock,disk-faults}.so; do
    [[ -f $folder/$name ]] || fail "$folder has no $name" "To build all programs of a release: ./dev package"
  done
  if ! "$root/tools/cmake/planted_bugs.sh" none "$folder/warrend" &>/dev/null; then
    say "WARNING: $folder is a build for developers, with planted bugs. Do not publish this release."
  fi
  case $(LC_ALL=C readelf --file-header "$folder/warrend") in
    *X86-64*) echo amd64 ;;
    *AArch64*) echo arm64 ;;
    *) fail "$folder/warrend is not a program for amd64 or arm64" ;;
  esac
}

release_step() {
  quietly release env PYTHONPATH="$root" /usr/bin/python3 -m deploy.release "$@" ||
    fail "the release could not be made; see the error above"
}

test_release() {
  ensure_installed catatonit containernetworking-plugins iproute2 iptables mmdebstrap podman python3-pika qemu-user rpm runc
  local tools=$root/build/deploy/actionlint
  if [[ ! -e $tools/bin/actionlint ]] && command -v micromamba >/dev/null; then # Debian does not have it.
    quietly conda-actionlint micromamba create --yes --prefix "$tools" --override-channels --channel conda-forge actionlint ||
      fail "micromamba could not install actionlint; see the errors above"
  fi
  PATH=$PATH:$tools/bin PYTHONPATH=$root exec /usr/bin/python3 -m deploy.tests.download "$@"
}

command_release() {
  if [[ " $* " == *" --help "* || " $* " == *" -h "* ]]; then release_help && return; fi
  if [[ ${1:-} == test ]]; then test_release "${@:2}"; fi
  if ! grep -qsx 'ID=debian' /etc/os-release; then
    fail "a release contains Debian's libraries, so it is built on Debian" \
      "$in_a_container"
  fi
  local output=$root/build/download native architecture build_preset
  local -a architectures=() given=() arguments=()
  local -A programs=()
  while (($# > 0)); do
    if [[ $1 == --*=* ]]; then set -- "${1%%=*}" "${1#*=}" "${@:2}"; fi
    case $1:${2:-} in
      --output:?*) output=$(realpath --canonicalize-missing "$2") ;;
      --arch:amd64 | --arch:arm64) architectures+=("$2") ;;
      --programs:?*) given+=("$(realpath --canonicalize-missing "$2")") ;;
      *) fail "cannot use the argument '$1${2:+ $2}'" "To list the options: ./dev release --help" ;;
    esac
    shift 2
  done
  ensure_packages
  ensure_installed binutils dpkg-dev fakeroot patchelf rpm
  native=$(dpkg --print-architecture)
  if ((${#architectures[@]} + ${#given[@]} == 0)); then architectures=("$native" arm64); fi
  for architecture in "${architectures[@]}"; do programs[$architecture]=''; done
  local folder
  for folder in "${given[@]}"; do
    architecture=$(architecture_of "$folder")
    programs[$architecture]=$folder
  done

  for architecture in amd64 arm64; do
    if [[ ! -v programs[$architecture] ]]; then continue; fi
    build_preset=package
    if [[ $architecture != "$native" ]]; then
      [[ $architecture == arm64 ]] || fail "the files for $architecture can only be made on $architecture"
      build_preset=package-arm64
      ensure_installed binutils-aarch64-linux-gnu qemu-user
      say "downloading Debian's libraries for arm64"
      release_step sysroot arm64
    fi
    if [[ -z ${programs[$architecture]} ]]; then
      build_for_packages "$build_preset"
      if lacks_web_ui "$build_preset"; then
        fail "the web UI could not be built, because Node.js or npm packages could not be installed" \
          "A release must contain it. To try again: ./dev release"
      fi
      programs[$architecture]=$root/build/$build_preset
    fi
    arguments+=(--programs "$architecture" "${programs[$architecture]}")
  done
  # With the time of the commit in all files, the same commit and the same Debian packages give the same release.
  export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct 2>/dev/null || date +%s)}
  say "writing the files of the release"
  release_step assemble "$(package_version)" "$output" "${arguments[@]}"
  say "to test them: ./dev release test"
  echo "$output"
}
