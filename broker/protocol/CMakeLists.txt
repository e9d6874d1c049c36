warren_library(
  NAME protocol
  SOURCES
    channel.cc
    confirms.cc
    connection.cc
    consuming.cc
    content_assembler.cc
    delivering.cc
    describing.cc
    exchange_methods.cc
    frames.cc
    handshake.cc
    leaving.cc
    linking.cc
    naming.cc
    output_queue.cc
    publishing.cc
    queue_methods.cc
    refusal_reports.cc
    reply_to.cc
    settling.cc
    tracing.cc
    transactions.cc
    unfinished_bodies.cc
  DEPS
    warren::amqp warren::base warren::broker_access warren::broker_message warren::catalog warren::consuming
    warren::publishing
    warren::topology absl::any_invocable absl::btree absl::flat_hash_map absl::function_ref
    absl::inlined_vector absl::strings absl::time)

warren_test(
  NAME protocol_tests
  SOURCES
    channel_prefetch_test.cc
    chunks_test.cc
    confirms_test.cc
    connection_test.cc
    consuming_test.cc
    content_assembler_test.cc
    handshake_test.cc
    hostile_test.cc
    linking_test.cc
    output_queue_test.cc
    positions_test.cc
    publishing_test.cc
    reply_to_test.cc
    topology_methods_test.cc
    transactions_test.cc
  DEPS warren::protocol warren::broker_testing warren::broker_test_client warren::test_support)
