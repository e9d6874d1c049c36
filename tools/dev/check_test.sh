#!/usr/bin/env bash
# Tests .ci/run in a repository whose ./dev, python3 and ctest only record their calls.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
failures=0

mkdir -p "$box"/{.ci,tools/dev,build/{fakes,asan/bin,tsan},chaos/sim}
cd "$box"
cp "$root"/.ci/{run,slow.sh} .ci
cp "$root/tools/dev/ui.sh" tools/dev
# FAILS, SKIPS, LACKS, REPORTS and LASTS are patterns for the calls that behave in this way.
cat >dev <<'FAKE'
#!/bin/bash
call="${0##*/} $*"
echo "$call" >>build/calls
[[ $call == *--verbose ]] && echo "seed 1"
[[ $call == ${SKIPS:-} ]] && echo "kubernetes: skipped: it needs root"
[[ $call == ${LACKS:-} ]] && echo "warren-chaos: smoke: without slow-disk: it needs cgroups" >&2
[[ $call == ${REPORTS:-} ]] && echo "heap-use-after-free" >"${ASAN_OPTIONS#log_path=}.7"
[[ $call == ${LASTS:-} ]] && sleep 1
[[ $call != ${FAILS:-} ]]
FAKE
chmod +x dev
for fake in fakes/{python3,ctest} asan/bin/{net,net_http,amqp,raft_codec}_tests; do cp dev "build/$fake"; done
printf '%s\n' 'build bin/raft_tests raft/x.cmake: LINK a.o' 'build bin/cli_tests cli/x.cmake: LINK b.o libgrpc++.so' \
  'build bin/base_tests: LINK c.o' 'build bin/warren-inspect: LINK d.o' >build/tsan/build.ninja
echo /build/ >.gitignore
touch chaos/sim/failed_seeds.txt
git init --quiet && git add . && git -c user.name=t -c user.email=t@localhost -c commit.gpgsign=false commit --quiet -m t
commit=$(git rev-parse --short=8 HEAD)

# check ARGUMENTS...: sets $status, $out, $calls and $passed.
check() {
  status=0
  : >build/calls
  out=$(PATH="$box/build/fakes:$PATH" CI_BASE=HEAD .ci/run "$@" 2>&1) || status=$?
  calls=$(<build/calls)
  passed=$(cat .ci/passed.txt 2>/dev/null || true)
}

expect() { # expect WHAT TEXT PATTERN
  if [[ $2 != $3 ]]; then
    printf 'FAILED: %s\n  expected: %s\n  found: %s\n  output: %s\n' "$1" "$3" "$2" "$out"
    failures=$((failures + 1))
  fi
}

check
expect "each change is formatted, built and tested" "$status $calls" $'0 dev setup\ndev fmt --check\ndev lint\ndev build\n*dev test --all*'
expect "the checks of each change are not recorded" "$passed" ''
FAILS='dev test*' check
expect "later stages run after a failure" "$status $calls" '1 *dev test*dev chaos run everything*'
FAILS='dev sim queue --planted' check
expect "a stage in the background fails the run" "$status $out" '1 *ci: FAILED: planted bugs, queue machine'
FAILS='dev build' check
expect "nothing runs after a failed build" "$status $calls" '1 *dev build'

for wrong in tsna '--stale --for soon' '--slow tsan'; do
  check $wrong
  expect "'$wrong' prints the usage" "$status $calls$out" '2 usage: *tsan*'
done

check tsan
expect "TSan runs only programs without gRPC" "$calls" '*dev build tsan raft_tests base_tests*-R ^(raft_tests|base_tests)$'
expect "a stage that has passed is recorded" "$status $passed" "0 tsan 20*Z $commit [0-9]*"
rm .ci/passed.txt

FAILS='dev package' check deploy
expect "a stage ends after its failed build" "$status $passed$calls" '1 dev setup*dev package'
FAILS='dev deploy*' check deploy
expect "a failed stage is not recorded" "$status $passed" '1 '
SKIPS='dev deploy*' check kubernetes
expect "a skipped stage is not recorded" "$status $passed$out" '1 ---*does not count as passed: kubernetes: skipped*'
LACKS='dev chaos*' check smoke
expect "a stage without one of its faults is not recorded" "$status $passed$out" '1 ---*FAILED: smoke has skipped tests'
SKIPS='*rabbitmq_versions' check rabbitmq-links
expect "a stage with only one RabbitMQ is not recorded" "$status $passed" '1 '
REPORTS='*smoke' check asan-nodes
expect "a sanitizer's report fails a test that has passed" "$status $passed$out" '1 ---*heap-use-after-free*'

.ci/run --stale | sed '1d; /^upgrades/d; s/ .*/ 2002-01-01T00:00:00Z 0123abcd 1/' |
  sed '/^fuzz/s/2002/2000/; /^gcc/s/2002/2001/' >.ci/passed.txt
check --stale
expect "--stale only lists, the oldest first" "$status $calls$(sed -n 2,4p <<<"$out")" $'0 upgrades *never*\nfuzz *2000-*\ngcc *2001-*'
touch changed
LASTS='*tests.upgrades' check --stale --for 1s
expect "--for starts with the oldest, and stops in time" "$status $calls" '0 *python3 -m tests.upgrades'
expect "uncommitted changes are marked" "$(grep ^upgrades <<<"$passed")" "* $commit+ *"
FAILS='dev fuzz*' check --stale --for 1h
expect "--for continues by age" "$status $calls" $'1 dev setup\ndev build fuzz *dev build gcc*tests.upgrades'
expect "all stages but the failed one have a new record" "$(grep 0123abcd <<<"$passed")" 'fuzz 2000-01-01T00:00:00Z 0123abcd 1'

if ((failures > 0)); then exit 1; fi
echo "check: all checks passed"
