warren_library(
  NAME amqp091
  SOURCES
    channel.cc
    closing.cc
    connection.cc
    consuming.cc
    content_assembler.cc
    declaring.cc
    delivering.cc
    frames.cc
    handshake.cc
    publishing.cc
    refusal_reports.cc
  DEPS warren::amqp warren::broker_clients warren::protocols absl::btree absl::function_ref absl::strings)

warren_test(
  NAME amqp091_tests
  SOURCES
    channel_prefetch_test.cc
    chunks_test.cc
    connection_test.cc
    consuming_test.cc
    content_assembler_test.cc
    handshake_test.cc
    hostile_test.cc
    late_backend_test.cc
    linking_test.cc
    positions_test.cc
    publishing_test.cc
    reply_to_test.cc
    topology_methods_test.cc
    transactions_test.cc
  DEPS warren::amqp091 warren::broker_testing warren::broker_test_client warren::test_support)
