#!/usr/bin/env bash
# Runs the integration tests and unit tests in Debian's package of amqp091-go. Prints `ok NAME`,
# `FAILED NAME` or `skipped NAME` for each.
set -uo pipefail
export AMQP_URL="amqp://$AMQP_USER:$AMQP_PASSWORD@$AMQP_HOST:$AMQP_PORT/"
export GOPATH=/usr/share/gocode GO111MODULE=off GOCACHE="$CONFORMANCE_FOLDER/go-cache"
export CGO_ENABLED=0 # A bare Debian has no gcc.
package=github.com/rabbitmq/amqp091-go
integration=$GOPATH/src/$package/integration_test.go

# patient [SED-SCRIPT]: returns an option for go that replaces the integration tests by a changed
# copy. The copy has longer timeouts, for busy machines: one minute instead of 100 to 250 ms. It
# also waits up to one minute for a dead letter, where the original asks only ten times. And it logs
# in as the user of AMQP_URL, where the original in Debian 13 is always guest.
patient() {
  local copy=$CONFORMANCE_FOLDER/go-integration_test.go overlay=$CONFORMANCE_FOLDER/go-overlay.json
  sed "s/time\.After([^)]*)/time.After(time.Minute)/
       s/i := 0; i < 10; i++/until := time.Now().Add(time.Minute); time.Now().Before(until);/
       s/conf := defaultConfig()\$/&; conf.SASL = nil/
       ${1:-}" "$integration" >"$copy"
  echo "{\"Replace\": {\"$integration\": \"$copy\"}}" >"$overlay"
  printf -- '-overlay=%s' "$overlay"
}

# play LOG SUFFIX TESTS [OPTION...]: runs these tests. The suffix is added to their names.
play() {
  go test -count=1 -timeout 300s -tags integration -v -run "^($3)\$" "${@:4}" "$package" 2>&1 |
    tee "$CONFORMANCE_FOLDER/$1.log" |
    sed -n "s/^ *--- PASS: \([^ ]*\).*/ok \1$2/p; s/^ *--- FAIL: \([^ ]*\).*/FAILED \1$2/p
            s/^ *--- SKIP: \([^ ]*\).*/skipped \1$2/p; /^panic:/p; /^goleak:/p; / Expected /p"
}

hasty=TestNotifyClosesAllChansAfterConnectionClose
echo "skipped $hasty: uses no server, and fails on busy machines because of a timeout of 1 ms"
tests=$(go test -tags integration -list '^Test' "$package" | grep '^Test' | grep -vx "$hasty" |
  paste -sd '|')
play go-test '' "$tests" "$(patient)"
status=$?

# Most of the tests use auto-delete queues, which cannot be quorum queues. So the tests run again
# with durable queues. These have different names, because the earlier queues may still exist.
if [[ -n ${AMQP_QUORUM:-} ]]; then
  both=TestIntegrationMeaningfulChannelErrors
  echo "skipped $both, quorum queues: needs an auto-delete queue"
  durable='s/\(QueueDeclare(.*\), false, true, false, false,/\1, true, false, false, false,/
           s/"\(test\.\|declare\|confirm"\|return"\)/"quorum.\1/g'
  tests=$(sed -n 's/^func \(Test[^(]*\)(.*/\1/p' "$integration" |
    grep -vx "$both" | paste -sd '|')
  play go-test-quorum ', quorum queues' "$tests" "$(patient "$durable")" || status=1
fi
exit "$status"
