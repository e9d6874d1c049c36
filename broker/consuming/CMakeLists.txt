warren_library(
  NAME consuming
  SOURCES channel_prefetch.cc consumer.cc subscriber.cc unacked_deliveries.cc
  DEPS warren::amqp warren::base warren::broker_ports warren::queue absl::btree)

warren_test(
  NAME consuming_tests
  SOURCES subscriber_test.cc unacked_deliveries_test.cc
  DEPS warren::consuming warren::broker_testing warren::test_support)
