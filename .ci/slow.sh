# The slow stages, and the record of their last successes. Sourced by .ci/run.
#
# The function slow_NAME runs the stage NAME. A stage needs no other stage before it. It should take at most 30 minutes
# on two cores, not counting its calls of `prepare`; split it otherwise.

slow_stages=(upgrades asan-nodes tsan asan deploy kubernetes release gcc fuzz rabbitmq-links rabbitmq-answers
  planted simulations cases smoke diagnosis everything production-size clients ui headers tidy-1 tidy-2 tidy-3 tidy-4)
record=.ci/passed.txt # For each stage that has passed, a line: name, time, commit, seconds.
stage_seconds_max=1800

slow_upgrades() {
  prepare_nodes && prepare ./dev setup old && prepare python3 -m tests.upgrades.old || return
  stage "upgrades from an old version" brief python3 -m tests.upgrades
}

slow_asan-nodes() {
  prepare ./dev build asan warrend warrenctl || return
  stage "real clients, nodes with ASan" brief without_reports ./dev --preset asan conformance
  stage "pika, three nodes with ASan" brief without_reports ./dev --preset asan conformance --cluster pika
  stage "smoke test, nodes with ASan" brief without_reports noting_skips ./dev --preset asan chaos run smoke
}

# Debian's gRPC is not instrumented, so ThreadSanitizer would report races in it that do not exist.
slow_tsan() {
  local -a programs
  prepare ./dev build tsan build.ninja || return
  mapfile -t programs < <(sed -n '/libgrpc/d; s|^build bin/\([a-z0-9_]*_tests\)[ :].*|\1|p' build/tsan/build.ninja)
  prepare ./dev build tsan "${programs[@]}" || return
  stage "tests without gRPC, with TSan" brief ctest --preset tsan --parallel "$(nproc)" --no-label-summary \
    -R "^($(IFS='|' && echo "${programs[*]}"))\$"
}

slow_asan() {
  prepare ./dev build asan || return
  stage "all tests with sanitizers" brief ./dev --preset asan test
}

slow_deploy() {
  prepare ./dev package || return
  stage "packages, image and manifests" noting_skips ./dev deploy test --without kubernetes
}

slow_kubernetes() {
  prepare ./dev package || return
  stage "the chart on Kubernetes" noting_skips ./dev deploy test kubernetes
}

slow_release() {
  prepare ./dev release || return
  stage "the files of a release" noting_skips ./dev release test
}

slow_gcc() {
  prepare ./dev build gcc && prepare ./dev build release warren-sim || return
  stage "tests with g++" brief ./dev --preset gcc test --all
  stage "same seed, same run" same_hashes
}

slow_fuzz() {
  prepare ./dev build fuzz fuzz_targets || return
  stage "fuzz corpora, all of UBSan" brief ./dev fuzz --replay
}

slow_rabbitmq-links() {
  prepare_nodes && prepare_rabbitmq || return
  stage "links with RabbitMQ" brief links_with_rabbitmq
}

slow_rabbitmq-answers() {
  prepare_nodes && prepare_rabbitmq || return
  stage "HTTP API compared with RabbitMQ's" brief python3 -m tests.http_api.comparison
  stage "programs compared with RabbitMQ" brief ./dev compare --seeds 3701..5200
}

slow_planted() {
  local simulator
  prepare ./dev build || return
  for simulator in broker cluster links streams formation partitions cuts standby; do
    stage "planted bugs, $simulator" brief ./dev sim "$simulator" --planted
  done
  stage "planted bugs, log" brief ./dev crash --planted
}

slow_simulations() {
  prepare ./dev build || return
  simulations_by_time 3
  simulations_by_seeds 12
}

slow_cases() {
  prepare_nodes || return
  stage "faults between hosts, hostile clients" brief noting_skips ./dev chaos run cases
  stage "floods of dead letters" brief python3 -m tests.limits.letter_floods FloodTest
}

slow_smoke() {
  prepare_nodes && stage "smoke test; planted bugs of real nodes" brief noting_skips ./dev chaos run smoke planted
}

slow_diagnosis() { prepare_nodes && stage "diagnosis of planted incidents" noting_skips ./dev chaos run diagnosis; }

slow_everything() {
  prepare_nodes && stage "all features, faults and commands" noting_skips ./dev chaos run everything --for 25m --shorten-for 3m
}

slow_production-size() {
  prepare_nodes && stage "lists and procedures at the size of production" noting_skips ./dev chaos run production-size
}

slow_clients() { prepare_nodes && stage "real clients of all kinds, three nodes" brief ./dev conformance --cluster; }

slow_ui() { prepare_nodes && stage "web UI in a browser" brief noting_skips ./dev ui test --or-skip; }

slow_headers() { prepare ./dev build && stage "headers alone" brief ./dev build release headers_alone; }

slow_tidy-1() { tidy_part 1; }
slow_tidy-2() { tidy_part 2; }
slow_tidy-3() { tidy_part 3; }
slow_tidy-4() { tidy_part 4; }

tidy_part() {
  prepare ./dev build dev proto_generated || return
  stage "clang-tidy, part $1 of 4" brief ./dev lint --tidy --part "$1" 4
}

# A seed must give the same run whatever compiled it: compares the hashes of the runs' traces.
same_hashes() {
  local preset expected='' hashes
  for preset in release gcc; do
    hashes=$(./dev --preset "$preset" sim --seeds 1..20 --verbose | grep '^seed ') || return 1
    : "${expected:=$hashes}"
    if [[ $hashes != "$expected" ]]; then
      echo "the preset $preset gives other runs than release:"
      diff <(echo "$expected") <(echo "$hashes")
      return 1
    fi
  done
  echo "$(wc -l <<<"$expected") seeds give the same runs with clang++ -O2, and with g++ -O2"
}

links_with_rabbitmq() {
  local suite
  for suite in federation shovels amqp10 migration moves moved_consumers held_queues handovers tight_handovers \
    quorum_order single_active migration_guide; do
    python3 -m "tests.links.$suite" RabbitMqTest || return 1
  done
  for suite in held_queues quorum_order; do python3 -m "tests.links.$suite" ConsumerTimeoutTest || return 1; done
  python3 -m tests.links.same_application MirroredSourceTest RabbitMqTest
}

# prepare COMMAND...: builds or installs something for the current stage.
prepare() {
  local begun=$SECONDS status=0
  stage "prepare: ${*:1:3}" brief "$@" || status=1
  prepare_seconds=$((prepare_seconds + SECONDS - begun))
  return "$status"
}

prepare_nodes() { prepare ./dev build release warrend warrenctl; }

# Requires RabbitMQ 3 and 4. Without one of them, its tests would be skipped unnoticed.
prepare_rabbitmq() {
  prepare ./dev setup rabbitmq && prepare noting_skips python3 -m tests.harness.rabbitmq_versions
}

# without_reports COMMAND...: also fails if a sanitizer has reported an error in any process. The command itself can
# miss that, because tests kill nodes, start them again, and delete their logs.
without_reports() {
  local folder status=0
  mkdir -p build/asan/reports && folder=$(mktemp -d "$PWD/build/asan/reports/XXXXXX") || return
  ASAN_OPTIONS=log_path=$folder/report UBSAN_OPTIONS=print_stacktrace=1:log_path=$folder/report "$@" || status=1
  if rmdir "$folder" 2>/dev/null; then return "$status"; fi
  head -n 60 "$folder"/*
  echo "the sanitizers have written the reports in $folder"
  return 1
}

# noting_skips COMMAND...: for commands that succeed although this machine cannot run some of their tests.
noting_skips() {
  "$@" 2>&1 | tee "$reports/skips" || return
  grep -E '^([^ ]+: )?skipped([:,]| the)|^warren-chaos: [^ ]+: without ' "$reports/skips" >>"$reports/skipped" || true
}

# Prints the commit, with a plus sign if files differ from it.
tested_commit() {
  echo "$(git rev-parse --short=8 HEAD)$([[ -z $(git status --porcelain -- . ":!$record") ]] || echo +)"
}

# run_slow_stage NAME: records the stage if all of it has run and passed.
run_slow_stage() {
  local failures=${#failed[@]} begun=$SECONDS prepare_seconds=0 commit seconds
  commit=$(tested_commit)
  : >"$reports/skipped"
  "slow_$1"
  seconds=$((SECONDS - begun - prepare_seconds))
  if ((seconds > stage_seconds_max)); then echo "ci: warning: $1 took $seconds s, more than $stage_seconds_max s"; fi
  if ((${#failed[@]} > failures)); then
    echo "ci: $1 has failed. To repeat it: ./dev check $1"
  elif [[ -s $reports/skipped ]]; then
    echo "ci: $1 does not count as passed: $(head -n 1 "$reports/skipped")"
    cp "$reports/skipped" "$reports/${#failed[@]}"
    failed+=("$1 has skipped tests")
  else
    { grep -sv "^$1 " "$record"; echo "$1 $(date -u +%FT%TZ) $commit $seconds"; } | LC_ALL=C sort >"$reports/record"
    cp "$reports/record" "$record"
    echo "ci: $1 has passed; commit $record to share that"
  fi
}

# Prints a line for each slow stage, as in the record. Those that have never passed are first, then the oldest.
stages_by_age() {
  local name
  for name in "${slow_stages[@]}"; do grep -s -m 1 "^$name " "$record" || echo "$name"; done | LC_ALL=C sort -s -k 2,2
}

list_stale() {
  local name time commit seconds format='%-18s %-22s %-10s %s\n'
  printf "$format" stage 'last passed' commit seconds
  stages_by_age | while read -r name time commit seconds; do
    printf "$format" "$name" "${time:-never}" "${commit:--}" "${seconds:--}"
  done
}

# Runs the stages in `chosen`. Starts no further one after `seconds_for_stages`, if that is set.
slow() {
  local name begun=$SECONDS
  for name in "${chosen[@]}"; do
    run_slow_stage "$name"
    if [[ -n $seconds_for_stages ]] && ((SECONDS - begun >= seconds_for_stages)); then break; fi
  done
}
