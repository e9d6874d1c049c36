#!/usr/bin/env bash
# Tests ./dev without builds. Packages are tested with a fake dpkg and apt-get in a copy of ./dev, so nothing is
# installed.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
failures=0

# run COMMAND...: sets $out, $err and $status.
run() {
  status=0
  "$@" >"$box/out" 2>"$box/err" </dev/null || status=$?
  out=$(<"$box/out")
  err=$(<"$box/err")
}

expect() { # expect WHAT CONDITION...
  local what=$1
  shift
  if ! "$@"; then
    printf 'FAILED: %s\n  status %s\n  stdout: %s\n  stderr: %s\n' "$what" "$status" "$out" "$err"
    failures=$((failures + 1))
  fi
}
contains() { [[ $1 == *"$2"* ]]; }

for ask in '' help -h --help; do
  run "$root/dev" $ask
  expect "'$ask' prints the usage and succeeds" contains "$status $out" "0 usage: ./dev"
done

run "$root/dev" tset
expect "an unknown command exits 2" test "$status" = 2
expect "an unknown command names the nearest" contains "$err" "did you mean 'test'"
run "$root/dev" scenaros
expect "the nearest of longer words" contains "$err" "did you mean 'scenarios'"

run "$root/dev" xyzzy
expect "what is near to nothing gets no guess" test "$status" = 2 -a "${err#*did you mean}" = "$err"

for command in up down; do
  run "$root/dev" $command too much
  expect "$command takes no arguments" contains "$status $err" "1 dev: error: $command takes no"
done

run "$root/dev" scenarios
expect "scenarios without a folder fails with its usage" contains "$status $err" "usage: ./dev scen"

run "$root/dev" bench --against rabbitmq --help
expect "who names a rival compares clusters" contains "$out" "usage: ./dev bench cluster"

# A copy of ./dev on a machine without two of the packages.
mkdir -p "$box/tools" "$box/bin"
cp "$root/dev" "$box/dev"
cp -r "$root/tools/dev" "$box/tools/dev"
cat >"$box/bin/dpkg-query" <<'FAKE'
#!/bin/sh
for package; do
  case $package in
    -* | *'${'*) ;;
    ninja-build) [ -e "$BOX/installed" ] && echo "installed 1.11" ;;
    mold) if [ -e "$BOX/installed" ]; then echo "installed 1.10"; else echo "config-files 1.10"; fi ;;
    libboost-dev) echo "installed ${BOOST:-1.83.0.2}" ;;
    libboost1.81-dev) ;;
    *) echo "installed 1.83.0.2" ;;
  esac
done
exit 1
FAKE
cat >"$box/bin/apt-get" <<'FAKE'
#!/bin/sh
echo "$DEBIAN_FRONTEND $*" >>"$BOX/apt.log"
case " $* " in *" satisfy "*) [ -e "$BOX/broken" ] && exit 100; touch "$BOX/installed" ;; esac
exit 0
FAKE
printf '#!/bin/sh\necho "${FAKE_UID:-0}"\n' >"$box/bin/id"
printf '#!/bin/sh\necho "sudo $*" >>"$BOX/apt.log"\n[ "$1" = -n ] && shift\nexec "$@"\n' \
  >"$box/bin/sudo"
printf '#!/bin/sh\necho "${GCC:-16.2.0}"\n' >"$box/bin/g++"
fake_cmake() { printf '#!/bin/sh\n[ "$1" != --version ] || echo "cmake version ${CMAKE:-4.10.0}"\n' >"$box/bin/cmake"; }
fake_cmake
printf '#!/bin/sh\necho v26.1.0\n' >"$box/bin/node"
chmod +x "$box"/bin/*
door() { env BOX="$box" FAKE_UID="${uid:-0}" PATH="$box/bin:$PATH" "$box/dev" "$@"; }
forget() { rm -rf "$box/build" "$box/installed" "$box/apt.log" "$box/broken"; }

GCC=9 CMAKE=4.3.9 run door setup
expect "an old compiler is refused" contains "$status $err" "1 dev: error: these tools"
expect "each old tool is named" contains "$err" "g++: needs version 16 or later, found 9"
expect "the minor version counts" contains "$err" "cmake: needs version 4.4 or later, found 4.3.9"
expect "nothing is installed for old tools" test ! -e "$box/apt.log"

run door setup
expect "setup succeeds as root" test "$status" = 0
expect "setup says what it installs" contains "$err" "installing 2 packages: mold, ninja-build"
expect "apt-get never asks" contains "$(<"$box/apt.log")" "noninteractive -y"
expect "apt-get gets what is missing" contains "$(<"$box/apt.log")" "recommends mold, ninja-build"

rm "$box/apt.log"
run door setup
expect "a second setup starts no apt-get" test ! -e "$box/apt.log"

rm "$box/build/.packages"
BOOST=1.74.0.3 run door setup
expect "a version that is too old is missing" contains "$(<"$box/apt.log")" \
  "recommends libboost-dev (>= 1.81) | libboost1.81-dev"

# A fake server that prints the ready line, and stops on SIGTERM.
mkdir -p "$box/build/release/bin"
touch "$box/build/release/build.ninja"
cat >"$box/build/release/bin/warrend" <<'FAKE'
#!/bin/bash
if [ -e "$BOX/broken" ]; then echo "warrend: error: the port is in use" >&2; exit 1; fi
trap 'exit 0' TERM
echo "ready amqp=127.0.0.1:1234 http=127.0.0.1:5678"
while :; do sleep 0.05; done
FAKE
chmod +x "$box/bin/cmake" "$box/build/release/bin/warrend"
run door down
expect "down without a server says so and succeeds" contains "$status $err" "0 dev: no node of"
run door up
expect "up prints where to connect" contains "$status $out" "0 AMQP      amqp://admin:"
expect "up prints a URL of the default virtual host" contains "$out" $'@127.0.0.1:1234\nuser'
expect "up prints where the metrics are" contains "$out" "http://127.0.0.1:5678/metrics"
expect "what up writes is for its owner alone" \
  test "$(stat -c %a "$box/build/up/node-1/warren.conf")" = 600
first=$out
run door up
expect "a second up says that it runs, and succeeds" contains "$status $err" "0 dev: the cluster is already running"
expect "a second up prints the same" test "$out" = "$first"
pid=$(<"$box/build/up/node-2/pid")
kill "$pid"
while [ -e "/proc/$pid" ]; do sleep 0.01; done
run door up
expect "a further up starts what has ended" contains "$status $err" "dev: restarted node 2"
pid=$(<"$box/build/up/node-2/pid")
mkdir -p "$box/build/release/management/ui"
echo 'UiFiles() { return {}; }' >"$box/build/release/management/ui/ui_files.cc"
run door up
expect "up does not promise a web UI that was not built" contains "$out" "web UI    not built"
run door down
expect "down stops the cluster" contains "$status $err" "0 dev: the cluster has stopped"
expect "down has waited for its end" test ! -e "/proc/$pid"
touch "$box/broken"
run door up
expect "up fails with the server" test "$status" = 1
expect "up shows why" contains "$err" "the port is in use"

# A build that ends when its progress was reported.
cat >"$box/bin/cmake" <<'FAKE'
#!/bin/sh
echo "[1/2] Building"
for _ in $(seq 6000); do grep -q 'so far: .1/2. Building' "$BOX/err" && exit 0; sleep 0.01; done
exit 1
FAKE
WARREN_PROGRESS_SECONDS=0.05 run door build
expect "a long step reports its progress" test "$status" = 0
fake_cmake

cat >"$box/bin/ctest" <<'FAKE'
#!/bin/sh
case " $* " in *" -N "*) echo "Total Tests: 6" && exit ;; esac
echo "$*" >"$BOX/ctest.log"
cat >"$2/tests.xml" <<'REPORT'
<testsuite>
<testcase status="run"><system-out>[  PASSED  ] 10 tests.
[  SKIPPED ] 2 tests.</system-out></testcase>
<testcase status="fail"><system-out>[  PASSED  ] 5 tests.
[  FAILED  ] 2 tests, listed below:</system-out></testcase>
<testcase name="suite" status="fail"><system-out>FAILED    1.0 s  OneTest.test_it
======== FAILED OneTest.test_it
AssertionError: the reason
100 passed, 3 failed, 1 skipped</system-out></testcase>
<testcase status="fail"><system-out>Segmentation fault</system-out></testcase>
<testcase status="notrun"><skipped message="Unable to find executable"/></testcase>
<testcase status="notrun"><skipped message="SKIP_RETURN_CODE=77"/></testcase>
<testcase status="run"><system-out>all checks passed</system-out></testcase>
</testsuite>
REPORT
exit 8
FAKE
chmod +x "$box/bin/ctest"
run door test
expect "test fails if a test fails" test "$status" = 1
expect "test ends with the totals of all programs" test "${out##*$'\n'}" = "116 passed, 7 failed"
expect "test repeats the names of failed tests" contains "$out" "suite has failed: OneTest.test_it"
expect "test repeats why they failed" contains "$out" "AssertionError: the reason"
expect "test counts skipped tests" contains "$out" "4 skipped"
expect "each program is one process" contains "$(<"$box/ctest.log")" '-LE ^(single|bench)$'
run door test --all
expect "test --all includes the benchmarks" contains "$(<"$box/ctest.log")" '-LE ^single$'
run door test LogTest
expect "test selects by name" contains "$(<"$box/ctest.log")" '-R LogTest'
rm "$box/bin/ctest"

forget
uid=1000
run door setup
expect "setup goes through sudo" contains "$(<"$box/apt.log")" "sudo -n env DEBIAN_FRONTEND"

forget
touch "$box/broken"
run door setup
expect "setup fails with apt-get" test "$status" = 1
expect "setup names what could not be installed" contains "$err" "could not install: mold, ninja"
expect "setup names a container in which the nodes stay up" contains "$err" "/warren debian:12 bash"
run door setup
expect "a failed setup is tried again" test "$status" = 1

forget
rm "$box/bin/sudo"
# Only the tools that ./dev uses, without sudo.
for tool in bash env cat sed dpkg grep mkdir touch dirname rm sort; do
  ln -sf "$(command -v $tool)" "$box/bin/$tool"
done
run env BOX="$box" FAKE_UID=1000 PATH="$box/bin" "$box/dev" setup
expect "without root and sudo it fails" test "$status" = 1
expect "without root and sudo it says what to run" contains "$err" "As root, run: apt-get update"

rm "$box/bin/dpkg-query" "$box/bin/apt-get"
run env BOX="$box" PATH="$box/bin" "$box/dev" setup
expect "without apt-get it names the tools" contains "$err" "missing: ninja git python3"
expect "without apt-get it names the packages" contains "$err" "libabsl-dev"
expect "without apt-get it names the way to a container" contains "$err" "docker run"

rm "$box/bin/node"
run env BOX="$box" PATH="$box/bin" "$box/dev" setup
expect "a missing tool is named" contains "$err" "node: needs version 26 or later, found none"
run env BOX="$box" PATH="$box/bin" "$box/dev" setup toolchain
expect "the toolchain needs micromamba" contains "$status $err" "1 dev: error: there is no micromamba"

if ((failures > 0)); then exit 1; fi
echo "dev: all checks passed"
