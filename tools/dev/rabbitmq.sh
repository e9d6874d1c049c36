# Installs the RabbitMQ for tests and comparisons, where tests/harness/rabbitmq.py finds it.
# Sourced by ./dev.

# Prefers 4.2 from conda-forge, because Debian 12 has 3.10.
ensure_rabbitmq() {
  local folder="$root/build/rabbitmq"
  if [[ -n ${RABBITMQ_HOME:-} || -x $folder/bin/rabbitmq-server ]]; then return; fi
  if command -v micromamba >/dev/null; then
    say "installing RabbitMQ 4.2 from conda-forge into build/rabbitmq"
    if quietly conda-rabbitmq micromamba create --yes --prefix "$folder" --override-channels \
      --channel conda-forge 'rabbitmq-server=4.2'; then return; fi
    rm -rf "$folder"
    say "micromamba could not install it; using Debian's RabbitMQ"
  fi
  ensure_debians_rabbitmq
}

# Only version 3 has mirrored queues. Where it cannot be installed, the programs say so.
ensure_rabbitmq_with_mirrors() {
  if command -v apt-get >/dev/null; then ensure_debians_rabbitmq; fi
}

ensure_debians_rabbitmq() {
  if [[ -x /usr/lib/rabbitmq/bin/rabbitmq-server ]]; then return; fi
  if ! command -v apt-get >/dev/null; then
    fail "RabbitMQ is not installed, and this is not Debian" \
      "Install micromamba, or set RABBITMQ_HOME to the folder of an unpacked release."
  fi
  install_packages rabbitmq-server
}
