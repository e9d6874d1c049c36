#!/usr/bin/env bash
# Makes the Debian packages from a finished build: build.sh BUILD VERSION FOLDER [ARCHITECTURE SYSROOT]
# BUILD is a build of the preset `package`, or a folder with only its programs; the packages are written to FOLDER.
# Needs dpkg-dev, binutils, patchelf, g++ and cmake. A cross build needs binutils for its architecture, and qemu-user.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
source_root=$(cd "$here/../.." && pwd)
build=$(cd "$1" && pwd) version=$2
mkdir -p "$3"
output=$(cd "$3" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
bin=$build
if [[ -d $build/bin ]]; then bin=$build/bin; fi
architecture=${4:-$(dpkg --print-architecture)} sysroot=${5:-/}
triplet=$(dpkg-architecture --host-arch "$architecture" --query DEB_HOST_GNU_TYPE 2>/dev/null)
emulator=() libraries=()
standard_library=$(g++ -print-file-name=libstdc++.so.6) # Debian's is older than the compiler.
if [[ $sysroot != / ]]; then
  emulator=("qemu-${triplet%%-*}" -L "$sysroot" -E "LD_LIBRARY_PATH=$work/warren-tools/usr/lib/warren")
  standard_library=$sysroot/gcc/libstdc++.so.6
  # To dpkg-shlibdeps, the sysroot looks like one package that is being built.
  mkdir -p "$sysroot/DEBIAN"
  for kind in shlibs symbols; do cat "$sysroot"/var/lib/dpkg/info/*."$kind" >"$sysroot/DEBIAN/$kind"; done
  libraries=("-S$sysroot")
fi
# The files in a package have the time of the commit, so the same commit always gives the same package.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$source_root" log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH

# put MODE FILE PATH: adds a file to the current package.
put() { install -D -m "$1" "$2" "$work/$package$3"; }

# put_compressed FILE PATH: compresses a file and adds it to the current package.
put_compressed() {
  mkdir -p "$work/$package$(dirname "$2")"
  gzip -9nc "$1" >"$work/$package$2.gz"
}

put_program() {
  put 755 "$bin/$1" "/usr/bin/$1"
  "$triplet-strip" --strip-unneeded "$work/$package/usr/bin/$1"
  use_own_library "$work/$package/usr/bin/$1"
}

# use_own_library FILE...: makes them load the standard library of warren-tools, and nothing from the compiler's folders.
use_own_library() { patchelf --set-rpath /usr/lib/warren "$@"; }

# put_names PROGRAM NAME...: adds links with RabbitMQ's names for a program. Their folder is not on the
# default PATH, because RabbitMQ may be installed as well.
put_names() {
  local name
  mkdir -p "$work/$package/usr/lib/warren/rabbitmq"
  for name in "${@:2}"; do ln -s "../../../bin/$1" "$work/$package/usr/lib/warren/rabbitmq/$name"; done
}

# Prints the packages that contain the libraries of the programs, with the required versions.
library_packages() {
  mkdir -p "$work/shlibs/debian"
  printf 'Source: warren\n\nPackage: warren\nArchitecture: any\n' >"$work/shlibs/debian/control"
  # The compiler's copies of these two belong to no package. The first one is in warren-tools.
  printf 'libstdc++ 6\nlibgcc_s 1 libgcc-s1\n' >"$work/shlibs/debian/shlibs.local"
  (cd "$work/shlibs" && DEB_HOST_ARCH=$architecture DEB_HOST_GNU_TYPE=$triplet \
    dpkg-shlibdeps "${libraries[@]}" -O "$work/$package"/usr/bin/* 2>"$work/shlibs/log") |
    sed 's/^shlibs:Depends=//' || { cat "$work/shlibs/log" >&2 && return 1; }
}

# finish SECTION DEPENDS SUMMARY: writes the control file from the description on the standard input.
finish() {
  local folder="$work/$package"
  put 644 "$here/copyright" "/usr/share/doc/$package/copyright"
  mkdir -p "$folder/DEBIAN"
  cat >"$folder/DEBIAN/control" <<CONTROL
Package: $package
Source: warren
Version: $version
Architecture: $architecture
Maintainer: The Warren authors <warren@localhost>
Section: $1
Priority: optional
Installed-Size: $(du -sk --exclude DEBIAN "$folder" | cut -f1)
Depends: $2
Description: $3
$(sed 's/^/ /')
CONTROL
  (cd "$folder" && find . -path ./DEBIAN -prune -o -type f -printf '%P\0' | sort -z | xargs -0 md5sum) \
    >"$folder/DEBIAN/md5sums"
  # Compared with the default zstd, xz makes the packages a fifth smaller.
  dpkg-deb --root-owner-group -Zxz --build "$folder" "$output/${package}_${version}_$architecture.deb" >&2
  echo "$output/${package}_${version}_$architecture.deb"
}

package=warren
put_program warrend
put_names warrend rabbitmq-server
put 644 "$here/warren.service" /lib/systemd/system/warren.service
put 640 "$here/warren.conf" /etc/warren/warren.conf
mkdir -p "$work/$package/etc/warren/conf.d"
put_compressed "$here/warrend.8" /usr/share/man/man8/warrend.8
for page in configuration clusters disaster-recovery troubleshooting warrenctl; do
  put 644 "$source_root/docs/$page.md" "/usr/share/doc/warren/$page.md"
done
for script in postinst prerm postrm; do put 755 "$here/warren.$script" "/DEBIAN/$script"; done
echo /etc/warren/warren.conf >"$work/$package/DEBIAN/conffiles"
needed=$(library_packages)
finish net "$needed, adduser, ca-certificates, init-system-helpers, warren-tools (= $version)" \
  'clustered message broker that speaks AMQP 0-9-1' <<'TEXT'
Warren serves the clients of RabbitMQ, with classic and quorum queues, streams, policies, TLS and metrics.
Several nodes form a cluster. This package holds the server.
TEXT

package=warren-tools
put_program warrenctl
put_program warren-inspect
put 644 "$standard_library" /usr/lib/warren/libstdc++.so.6
"$triplet-strip" --strip-unneeded "$work/$package/usr/lib/warren/libstdc++.so.6"
patchelf --remove-rpath "$work/$package/usr/lib/warren/libstdc++.so.6" # In the archive, it would lead to foreign folders.
put_names warrenctl rabbitmqctl rabbitmq-diagnostics rabbitmq-plugins rabbitmq-queues rabbitmq-streams rabbitmq-upgrade
put 755 "$source_root/cli/rabbitmqadmin/rabbitmqadmin" /usr/lib/warren/rabbitmq/rabbitmqadmin
"${emulator[@]}" "$bin/warrenctl" help --man >"$work/warrenctl.1"
put_compressed "$work/warrenctl.1" /usr/share/man/man1/warrenctl.1
"${emulator[@]}" "$bin/warrenctl" completion >"$work/completion"
put 644 "$work/completion" /usr/share/bash-completion/completions/warrenctl
needed=$(library_packages)
finish net "$needed" 'command-line tools of the message broker Warren' <<'TEXT'
warrenctl administers nodes on this and other machines. It accepts the commands of rabbitmqctl. Links with the
names of RabbitMQ's tools are in /usr/lib/warren/rabbitmq. warren-inspect reads the data of a stopped node.
TEXT

package=warren-chaos
"$here/lay_out_chaos.sh" "$bin" "$work/$package"
use_own_library "$work/$package"/usr/lib/warren/chaos/chaos/hosts/*.so
put 644 "$source_root/docs/chaos.md" /usr/share/doc/warren-chaos/chaos.md
finish net "warren (= $version), python3 (>= 3.11), iproute2, util-linux, openssl, libc6" \
  'tests of message brokers under faults' <<'TEXT'
warren-chaos starts a cluster of Warren or RabbitMQ, or uses a running one, and injects partitions, crashes,
power failures and other faults while clients publish and consume. At the end it checks every message.
TEXT

package=libwarren-dev
if [[ ! -e $build/cmake_install.cmake ]]; then
  echo "$package is left out, because $build has only programs" >&2
  exit
fi
DESTDIR="$work/$package" cmake --install "$build" --prefix /usr >/dev/null
find "$work/$package" -name '*.a' -exec "$triplet-strip" --strip-debug {} +
put 644 "$source_root/docs/embedding.md" /usr/share/doc/libwarren-dev/embedding.md
finish libdevel "libabsl-dev, libfmt-dev, libgrpc++-dev, libprotobuf-dev, librocksdb-dev, libspdlog-dev, libssl-dev, libzstd-dev" \
  'replicated queues as a library' <<'TEXT'
Headers and static libraries of Warren's replication, for programs that embed replicated queues. For CMake:
find_package(warren). For pkg-config: warren-replication and warren-transport_grpc. They need GCC 16.
TEXT
