# GCC, CMake and Node.js in the required versions, which Debian 12 and 13 do not have. Sourced by ./dev.

# Each line: a program, its option that prints the version, the least version, and its package in conda-forge.
toolchain=(
  'g++ -dumpversion 16 gxx_impl_linux-64'
  'cmake --version 4.4 cmake'
  'node --version 26 nodejs'
)

# lacks_tool PROGRAM OPTION LEAST: succeeds if the program is missing or older, and then prints a line about it.
lacks_tool() {
  local version=''
  if [[ $("$1" "$2" 2>/dev/null) =~ [0-9]+(\.[0-9]+)* ]]; then version=${BASH_REMATCH[0]}; fi
  if [[ -n $version ]] && printf '%s\n' "$3" "$version" | sort --version-sort --check=quiet; then return 1; fi
  echo "$1: needs version $3 or later, found ${version:-none}"
}

check_toolchain() {
  local tool program option least line
  local -a lacking=()
  for tool in "${toolchain[@]}"; do
    read -r program option least _ <<<"$tool"
    if line=$(lacks_tool "$program" "$option" "$least"); then lacking+=("$line"); fi
  done
  if ((${#lacking[@]} == 0)); then return; fi
  fail "these tools in PATH are missing or too old:" "${lacking[@]}" \
    "To install them from conda-forge as the defaults of this machine, with micromamba and as root: ./dev setup toolchain"
}

# Installs the lacking tools into /opt/warren-toolchain, and links them into /usr/local/bin. Files there are kept as NAME~.
install_toolchain() {
  command -v micromamba >/dev/null || fail "there is no micromamba in PATH, which installs the tools from conda-forge"
  (($(id -u) == 0)) || fail "installing the tools requires root"
  [[ $(uname -m) == x86_64 ]] || fail "this command supports only amd64" "Install GCC 16, CMake 4.4 and Node.js 26 in another way."
  local tool program option least package folder
  for tool in "${toolchain[@]}"; do
    read -r program option least package <<<"$tool"
    lacks_tool "$program" "$option" "$least" >/dev/null || continue
    folder=/opt/warren-toolchain/$package # One for each tool, so that the compiler sees no libraries of the others.
    say "installing $program $least into $folder"
    quietly conda-toolchain micromamba create --yes --prefix "$folder" --override-channels --channel conda-forge \
      "$package=$least" || fail "micromamba could not install $package; see the errors above"
    case $program in
      g++) make_default_compiler "$folder" ;;
      cmake)
        rm -rf "$folder/lib/cmake" # Projects that link Warren would find these libraries instead of Debian's.
        ln -sb "$folder"/bin/{cmake,ctest} /usr/local/bin
        ;;
      node) ln -sb "$folder"/bin/{node,npm,npx} /usr/local/bin ;;
    esac
  done
  hash -r
}

# Makes the compiler use Debian's headers and libraries. Its programs load only GCC's runtime from conda-forge.
make_default_compiler() {
  local runtime name
  runtime=$(echo "$1"/lib/gcc/*/16.*)
  sed -i "s|-rpath $1/lib\b|-rpath $runtime|" "$runtime/specs"
  rm -rf "$1/x86_64-conda-linux-gnu/sysroot" # clang uses this linker too, which would look for libraries only there.
  printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$1/bin/x86_64-conda-linux-gnu-g++" >"$1/g++"
  chmod 755 "$1/g++"
  for name in g++ c++; do ln -sb "$1/g++" "/usr/local/bin/$name"; done
}
