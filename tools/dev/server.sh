# ./dev up and ./dev down: run a cluster of three nodes in the background, with its data in build/up.
# Sourced by ./dev.

readonly up_nodes=(1 2 3)

node_folder() { echo "$root/build/up/node-$1"; }

# Prints the node's process id if it is running. Process ids are reused, so it also checks that the process uses
# this node's configuration.
running_node() {
  local folder pid
  folder=$(node_folder "$1")
  [[ -f $folder/pid ]] || return 0
  pid=$(<"$folder/pid")
  if [[ -r /proc/$pid/cmdline ]] && tr '\0' '\n' <"/proc/$pid/cmdline" |
    grep -Fqx -- "$folder/warren.conf"; then
    echo "$pid"
  fi
}

random_word() { od -An -N12 -tx1 /dev/urandom | tr -d ' \n'; }

# Creates the configurations, with a random password and secret, unless they exist.
make_configs() {
  local password secret number other folder
  [[ -f $(node_folder 1)/warren.conf ]] && return
  password=$(random_word)
  secret=$(random_word)
  for number in "${up_nodes[@]}"; do
    folder=$(node_folder "$number")
    mkdir -p "$folder"
    (
      umask 077
      cat >"$folder/warren.conf" <<CONF
# Created by ./dev up. You can change it; the keys are in docs/configuration.md
data_dir = $folder/data
node_name = dev-$number
cluster_name = dev
listeners.tcp.default = 127.0.0.1:$((${WARREN_UP_PORT:-5672} + number - 1))
prometheus.tcp.ip = 127.0.0.1
prometheus.tcp.port = $((${WARREN_UP_HTTP_PORT:-15692} + number - 1))
management.tcp.ip = 127.0.0.1
management.tcp.port = $((${WARREN_UP_UI_PORT:-15672} + number - 1))
warren.cluster.listener = 127.0.0.1:$((${WARREN_UP_PEER_PORT:-25672} + number - 1))
warren.cluster.secret = $secret
default_user = admin
default_pass = $password
log.console.level = info
CONF
      for other in "${up_nodes[@]}"; do
        echo "cluster_formation.classic_config.nodes.$other =" \
          "127.0.0.1:$((${WARREN_UP_PEER_PORT:-25672} + other - 1))"
      done >>"$folder/warren.conf"
    )
  done
}

node_setting() { sed -n "s/^$2 *= *//p" "$(node_folder "$1")/warren.conf"; }

# Prints the address NAME=... of the node's ready line.
node_address() { sed -n "s/^ready .*\b$2=\([^ ]*\).*/\1/p" "$(node_folder "$1")/stdout"; }

print_cluster() {
  local user password number name=AMQP
  user=$(node_setting 1 default_user)
  password=$(node_setting 1 default_pass)
  # With a '/' after the port, the URL would select the virtual host "".
  for number in "${up_nodes[@]}"; do
    printf '%-9s amqp://%s:%s@%s\n' "$name" "$user" "$password" "$(node_address "$number" amqp)"
    name=
  done
  printf 'user      %s\n' "$user"
  printf 'password  %s\n' "$password"
  if lacks_web_ui "$preset"; then
    printf 'HTTP API  http://%s/api\n' "$(node_address 1 management)"
    printf 'web UI    not built: it needs Node.js, npm and the npm registry. To try again: ./dev down && ./dev up\n'
  else
    printf 'web UI    http://%s\n' "$(node_address 1 management)"
  fi
  printf 'metrics   http://%s/metrics\n' "$(node_address 1 http)"
  printf 'status    build/%s/bin/warrenctl -n build/up/node-1/data cluster_status\n' "$preset"
  printf 'load      ./dev build %s warren-perf && build/%s/bin/warren-perf -h amqp://%s:%s@%s -u demo -qq -r 1000\n' \
    "$preset" "$preset" "$user" "$password" "$(node_address 1 amqp)"
  printf 'logs      build/up/node-*/stderr\n'
  printf 'stop      ./dev down\n'
}

start_node() {
  local folder
  folder=$(node_folder "$1")
  : >"$folder/stdout"
  setsid "$root/build/$preset/bin/warrend" --config "$folder/warren.conf" \
    </dev/null >"$folder/stdout" 2>"$folder/stderr" &
  echo $! >"$folder/pid"
}

await_node() {
  local folder pid
  folder=$(node_folder "$1")
  pid=$(<"$folder/pid")
  until grep -q '^ready' "$folder/stdout"; do
    if ! kill -0 "$pid" 2>/dev/null; then
      rm -f "$folder/pid"
      cat "$folder/stderr" >&2
      fail "node $1 did not start; see the errors above" \
        "Its configuration: build/up/node-$1/warren.conf"
    fi
    sleep 0.02
  done
}

command_up() {
  (($# == 0)) || fail "up takes no arguments, not '$1'"
  local number
  local -a missing=()
  for number in "${up_nodes[@]}"; do
    if [[ -z $(running_node "$number") ]]; then missing+=("$number"); fi
  done
  if ((${#missing[@]} > 0)); then
    retry_web_ui "$preset"
    build "$preset" warrend warrenctl
    make_configs
  fi
  for number in "${missing[@]}"; do start_node "$number"; done
  for number in "${missing[@]}"; do await_node "$number"; done
  case ${#missing[@]} in
    0) say "the cluster is already running" ;;
    "${#up_nodes[@]}") say "a cluster of ${#up_nodes[@]} nodes is running" ;;
    *) say "restarted node ${missing[*]}" ;;
  esac
  print_cluster
}

command_down() {
  (($# == 0)) || fail "down takes no arguments, not '$1'"
  local number pid
  local -a pids=()
  for number in "${up_nodes[@]}"; do
    pid=$(running_node "$number")
    [[ -n $pid ]] && pids+=("$pid")
  done
  if ((${#pids[@]} == 0)); then
    say "no node of ./dev up is running"
    return
  fi
  kill -TERM "${pids[@]}"
  # The nodes exit at the latest after warren.shutdown_timeout.
  for pid in "${pids[@]}"; do
    while kill -0 "$pid" 2>/dev/null; do sleep 0.02; done
  done
  rm -f "$root"/build/up/node-*/pid
  say "the cluster has stopped; its data remains in build/up"
}
