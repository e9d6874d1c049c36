# ./dev bench broker, cluster, links and management. May install RabbitMQ. Sourced by ./dev.

# bench_broker broker|cluster|links|management ARGUMENTS...
bench_broker() {
  local script="$root/bench/$1/compare.py"
  if [[ ! -e $script ]]; then script="$root/bench/$1/measure.py"; fi
  shift
  local -a arguments=("$@")
  if [[ " $* " == *" --help "* || " $* " == *" -h "* ]]; then
    exec python3 "$script" --help
  fi
  build "$preset" warrend warrenctl warren-perf warren-librabbitmq-perf warren-bench
  if [[ " $* " == *" rabbitmq "* || " $* " == *"=rabbitmq "* ]]; then ensure_rabbitmq; fi
  exec python3 "$script" --bin "$root/build/$preset/bin" "${arguments[@]}"
}
