warren_library(
  NAME server_config
  COLD
  SOURCES
    assemble.cc
    check.cc
    conf_file.cc
    decoder.cc
    fault.cc
    key.cc
    keys/access.cc
    keys/admin.cc
    keys/backends.cc
    keys/cluster.cc
    keys/discovery.cc
    keys/http.cc
    keys/ldap.cc
    keys/limits.cc
    keys/listeners.cc
    keys/log.cc
    keys/management.cc
    keys/mqtt.cc
    keys/node.cc
    keys/oauth.cc
    keys/queues.cc
    keys/shovels.cc
    keys/standby.cc
    keys/statsd.cc
    keys/stomp.cc
    keys/stream.cc
    protocols.cc
    keys/tls.cc
    keys/websocket.cc
    keys/without_effect.cc
    load.cc
    log_areas.cc
    print.cc
    rabbitmq_environment.cc
    rabbitmq_files.cc
    references.cc
    settings_in_force.cc
    text_file.cc
    value.cc
  APART keys/without_effect.cc
  UNOPTIMISED .*
  EXCEPT log_areas.cc protocols.cc  # They run for each log line and each connection.
  DEPS warren::amqp091 warren::amqp10_protocol warren::auth warren::broker warren::mqtt warren::net_http warren::stomp warren::stream_protocol
    warren::net warren::partitions warren::base warren::base_encryption warren::base_logging warren::catalog absl::status absl::statusor absl::strings
    absl::synchronization absl::time fmt::fmt)

warren_test(
  NAME server_config_tests
  SOURCES
    assemble_test.cc
    conf_file_test.cc
    decoder_test.cc
    key_test.cc
    load_test.cc
    print_test.cc
    rabbitmq_environment_test.cc
    rabbitmq_files_test.cc
    references_test.cc
    settings_in_force_test.cc
    value_test.cc
  DEPS warren::server_config)
