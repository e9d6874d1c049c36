warren_library(
  NAME broker_events
  SOURCES
    audit.cc
    system_event_publisher.cc
    catalog_events.cc
    connection_events.cc
    event_exchange.cc
    firehose.cc
    system_publisher.cc
  DEPS
    warren::amqp warren::base warren::base_logging warren::broker_limits warren::broker_message
    warren::broker_ports warren::catalog warren::publishing warren::topology absl::any_invocable
    absl::flat_hash_map absl::status absl::strings absl::time)

warren_test(
  NAME broker_events_tests
  SOURCES audit_test.cc system_event_publisher_test.cc catalog_events_test.cc firehose_test.cc system_publisher_test.cc
  DEPS warren::broker_events warren::broker_testing warren::broker_test_client warren::test_support)
