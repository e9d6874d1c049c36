# Also for clients.
warren_library(
  NAME amqp10_frames
  SOURCES address.cc frames.cc
  DEPS warren::amqp10_conversion absl::strings)

warren_library(
  NAME amqp10_protocol
  SOURCES connection.cc consuming_link.cc coordinator.cc error.cc filter_set.cc handshake.cc link.cc
    management.cc outcome.cc publishing_link.cc receiving_link.cc reply_link.cc sending_link.cc session.cc transactions.cc
  DEPS
    warren::amqp10_conversion warren::amqp10_filters warren::amqp10_frames warren::broker_clients warren::protocols absl::btree absl::strings)

warren_test(
  NAME amqp10_protocol_tests
  SOURCES address_test.cc session_test.cc
  DEPS warren::amqp10_protocol warren::broker_test_client warren::test_support)
