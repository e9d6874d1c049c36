# ./dev bench broker, cluster, streams, amqp10, mqtt, links, standby, management, access and quotas. May install RabbitMQ.
# Sourced by ./dev.

# bench_broker broker|cluster|streams|amqp10|mqtt|links|standby|management|access|quotas ARGUMENTS...
bench_broker() {
  local module=bench.$1.compare
  if [[ ! -e $root/bench/$1/compare.py ]]; then module=bench.$1.measure; fi
  shift
  local -a arguments=("$@")
  if [[ " $* " == *" --help "* || " $* " == *" -h "* ]]; then
    PYTHONPATH=$root exec python3 -m "$module" --help
  fi
  build "$preset" warrend warrenctl warren-perf warren-librabbitmq-perf warren-bench
  if [[ " $* " == *" rabbitmq "* || " $* " == *"=rabbitmq "* ]]; then
    ensure_rabbitmq
    if [[ $module == bench.cluster.compare ]]; then ensure_rabbitmq_with_mirrors; fi
  fi
  if [[ " $* " == *[\ =]"mosquitto "* ]] && command -v apt-get >/dev/null; then ensure_installed mosquitto; fi
  PYTHONPATH=$root exec python3 -m "$module" --bin "$root/build/$preset/bin" "${arguments[@]}"
}
