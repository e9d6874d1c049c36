warren_library(
  NAME session
  OPTIMISED
  SOURCES
    session_consumers.cc
    content_reader.cc
    leader_search.cc
    leader_sessions.cc
    queue_entry.cc
    queue_leader.cc
    queue_leader_balance.cc
    queue_leader_effects.cc
    queue_leader_nodes.cc
    queue_leader_requests.cc
    queue_replica.cc
    session.cc
    session_attach.cc
    session_attached.cc
    session_events.cc
    session_send_queue.cc
    session_outcome.cc
    pending_commands.cc
  DEPS
    warren::base warren::queue warren::raft warren::replication_protocol absl::btree absl::flat_hash_map absl::status
    absl::statusor absl::strings absl::time)

# For the tests alone.
warren_library(
  NAME session_testing
  SOURCES
    testing/session_model.cc
    testing/session_world.cc
  DEPS warren::session absl::strings)

warren_test(
  NAME session_tests
  SOURCES
    session_batch_test.cc
    session_consumers_test.cc
    content_reader_test.cc
    leader_search_test.cc
    leader_sessions_test.cc
    queue_entry_test.cc
    queue_leader_deliveries_test.cc
    queue_leader_nodes_test.cc
    queue_leader_test.cc
    session_send_queue_test.cc
    session_random_test.cc
    session_settle_test.cc
    session_test.cc
    session_timing_test.cc
    take_up_test.cc
    pending_commands_test.cc
  DEPS warren::session warren::session_testing warren::test_support)
