warren_library(
  NAME amqp10_protocol
  SOURCES
    address.cc connection.cc consuming_link.cc coordinator.cc error.cc filter_set.cc frames.cc handshake.cc link.cc
    management.cc outcome.cc publishing_link.cc receiving_link.cc reply_link.cc sending_link.cc session.cc transactions.cc
  DEPS
    warren::amqp10_conversion warren::amqp10_filters warren::broker_clients warren::protocols absl::btree absl::strings)

warren_test(
  NAME amqp10_protocol_tests
  SOURCES address_test.cc session_test.cc
  DEPS warren::amqp10_protocol warren::broker_test_client warren::test_support)
