# ./dev conformance: installs the clients, builds warrend and runs the package. Sourced by ./dev.

conformance_help() {
  cat <<'HELP'
usage: ./dev conformance [CLIENT...] [--cluster] [--list]
       ./dev conformance [CLIENT...] --server HOST:PORT --user NAME --password WORD

Runs test programs of all clients, or only of these, against a new warrend or a running server.
Prints a line per client, the details of failures, and `N passed, N failed`.

  --cluster   use three nodes with quorum queues. Each connection uses the next node. All programs run
              three times, each time with another first node
  --list      list the clients
HELP
}

# The Debian packages of a client. Every build has Node.js and npm.
conformance_packages() {
  case $1 in
    pika) echo python3 python3-pika ;;
    ansible) echo ansible python3-requests ;;
    kombu | celery_failover) echo python3 python3-amqp python3-kombu python3-celery ;;
    proton) echo python3-pika python3-qpid-proton python3-stomp ;;
    mqtt) echo python3-pika python3-qpid-proton python3-stomp python3-paho-mqtt mosquitto-clients ;;
    stomp_py) echo python3-pika python3-stomp ;;
    mqtt_js | stompjs)
      echo python3-pika
      command -v "${CHROMIUM:-chromium}" >/dev/null || echo chromium
      ;;
    amqp_tools) echo amqp-tools ;;
    go) echo golang-go golang-github-rabbitmq-amqp091-go-dev golang-uber-goleak-dev ;;
    bunny) echo ruby ruby-bunny ;;
    php_amqplib) echo php-cli php-amqplib ;;
    server) echo openssl python3 ;;  # For TLS certificates and the package.
    java) echo default-jdk-headless librabbitmq-client-java ;;
  esac
}

# Installs a client's npm packages in the build folder, so that the source folder remains unchanged.
conformance_npm() {
  local folder="$root/build/conformance/$1" sources="$root/tests/conformance/$1"
  if cmp -s "$sources/package-lock.json" "$folder/node_modules/.lock-of-ours"; then return; fi
  mkdir -p "$folder"
  cp "$sources/package.json" "$sources/package-lock.json" "$folder"
  if ! quietly npm-ci npm ci --prefix "$folder" --no-audit --no-fund; then
    fail "npm could not install $1; see the errors above" \
      "To run only other clients: ./dev conformance CLIENT..."
  fi
  cp "$sources/package-lock.json" "$folder/node_modules/.lock-of-ours"
}

conformance() {
  local -a all=(pika kombu amqplib amqp_tools go bunny php_amqplib java proton rhea stomp_py stompjs stream_js mqtt mqtt_js)
  local -a clients=() options=()
  local -a with_own_nodes=(celery_failover ansible) # --cluster and --server make no difference to them.
  local server=''
  while (($# > 0)); do
    case $1 in
      -h | --help) conformance_help && return ;;
      --list) printf '%s\n' "${all[@]}" "${with_own_nodes[@]}" && return ;;
      --cluster) options+=(--cluster) ;;
      --server | --user | --password)
        if (($# < 2)); then fail "$1 requires a value" "./dev conformance --help"; fi
        [[ $1 == --server ]] && server=$2
        options+=("$1" "$2")
        shift
        ;;
      -*) fail "unknown option $1" "./dev conformance --help" ;;
      *)
        if [[ " ${all[*]} ${with_own_nodes[*]} " != *" $1 "* ]]; then
          fail "unknown client '$1'" "The clients are: ${all[*]} ${with_own_nodes[*]}"
        fi
        clients+=("$1")
        ;;
    esac
    shift
  done
  if ((${#clients[@]} == 0)); then
    clients=("${all[@]}")
    if ((${#options[@]} == 0)); then clients+=("${with_own_nodes[@]}"); fi
  fi

  local client
  ensure_packages
  # shellcheck disable=SC2046 # A word for each package.
  ensure_installed $(for client in "${clients[@]}" server; do conformance_packages "$client"; done)
  for client in "${clients[@]}"; do
    if [[ -f $root/tests/conformance/$client/package.json ]]; then conformance_npm "$client"; fi
  done
  if [[ -z $server ]]; then
    build "$preset" warrend warrenctl
    options+=(--bin "$root/build/$preset/bin")
  fi
  PYTHONPATH=$root exec python3 -m tests.conformance --folder "$root/build/conformance" \
    "${options[@]}" "${clients[@]}"
}
