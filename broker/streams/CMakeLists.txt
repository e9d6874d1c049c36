warren_library(
  NAME broker_streams
  SOURCES
    caller.cc consumer_groups.cc duplicates.cc formats.cc handle.cc leader.cc machine.cc message_consumer.cc
    read_service.cc replica.cc segments.cc subscriptions.cc writer.cc
  DEPS
    warren::amqp10_conversion warren::broker_message warren::broker_ports warren::broker_queues warren::queue
    warren::replication warren::stream absl::btree absl::flat_hash_set absl::statusor absl::strings)

warren_test(
  NAME broker_streams_tests
  SOURCES machine_test.cc
  DEPS warren::broker_streams warren::test_support)
