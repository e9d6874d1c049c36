warren_library(
  NAME amqp10_protocol
  SOURCES
    address.cc error.cc filter_set.cc frames.cc
  DEPS
    warren::amqp10_conversion warren::amqp10_filters warren::broker_clients warren::protocols absl::btree absl::strings)
