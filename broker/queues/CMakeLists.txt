warren_library(
  NAME broker_queues
  SOURCES held_confirms.cc unreachable_nodes.cc publish_runs.cc session_handle.cc session_handles.cc
  DEPS
    warren::broker_ports warren::replication warren::base absl::any_invocable absl::btree
    absl::flat_hash_map absl::status absl::time)

warren_test(
  NAME broker_queues_tests
  SOURCES held_confirms_test.cc lost_queue_test.cc publish_runs_test.cc session_handles_test.cc unreachable_nodes_test.cc
  DEPS warren::broker_queues warren::broker_testing warren::replication_testing warren::test_support)
