warren_library(
  NAME broker_ports
  DEPS warren::amqp warren::catalog warren::replication warren::base warren::stream warren::topology absl::any_invocable absl::status)
