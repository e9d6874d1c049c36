warren_library(
  NAME amqp10_protocol
  SOURCES
    address.cc connection.cc error.cc filter_set.cc frames.cc handshake.cc link.cc receiving_link.cc sending_link.cc session.cc transactions.cc
  DEPS
    warren::amqp10_conversion warren::amqp10_filters warren::broker_clients warren::protocols absl::btree absl::strings)
