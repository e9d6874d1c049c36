# A separate library, so that warrenctl can replay a backup without linking the node's storage.
warren_library(
  NAME broker_stream_machine
  SOURCES
    chunk_times.cc consumer_groups.cc copied_stream.cc duplicates.cc formats.cc link_positions.cc machine.cc
    segments.cc
  DEPS
    warren::amqp warren::catalog warren::queue warren::replication_protocol warren::standby warren::stream absl::btree
    absl::statusor absl::strings)

warren_library(
  NAME broker_streams
  SOURCES
    caller.cc handle.cc leader.cc loss_recorder.cc message_consumer.cc read_service.cc read_share.cc replica.cc
    subscriptions.cc writer.cc
  DEPS
    warren::broker_stream_machine
    warren::amqp10_conversion warren::amqp10_filters warren::broker_message warren::broker_ports warren::broker_queues warren::publishing
    warren::queue warren::replication warren::standby warren::stream absl::btree absl::flat_hash_set absl::statusor absl::strings)

warren_test(
  NAME broker_streams_tests
  SOURCES copied_stream_test.cc link_positions_test.cc machine_test.cc read_share_test.cc
  DEPS warren::broker_streams warren::test_support)
