warren_library(
  NAME host
  SOURCES
    config.cc
    dispatcher.cc
    entry_reader.cc
    entry_sizes.cc
    fetch_message.cc
    fetcher.cc
    removed_groups.cc
    group.cc
    group_elections.cc
    group_kinds.cc group_lost_chunks.cc
    group_members.cc
    group_move.cc
    group_output.cc
    group_requests.cc
    group_spec.cc
    group_stalled.cc
    group_time.cc
    group_upkeep.cc
    relay.cc
    request_gate.cc
    result_table.cc
    retry_queue.cc
    identity.cc
    group_request_client.cc
    shard.cc
    shard_items.cc
    shard_send.cc
    shard_thread.cc
    liveness_monitor.cc
    machine_clock.cc
    write_queue.cc
  APART group_spec.cc
  DEPS
    warren::base warren::base_logging warren::liveness warren::log warren::log_disk warren::raft
    warren::replication_protocol warren::session
    warren::transport warren::wire Threads::Threads absl::any_invocable absl::btree
    absl::function_ref absl::hash absl::status absl::statusor absl::strings absl::synchronization
    absl::time zstd)

warren_test(
  NAME host_tests
  SOURCES
    append_timer_test.cc
    election_rate_limiter_test.cc
    entry_sizes_test.cc
    fetch_rate_limiter_test.cc
    fetch_message_test.cc
    fetcher_test.cc
    removed_groups_test.cc
    group_spec_test.cc
    relay_test.cc
    request_gate_test.cc
    retry_queue_test.cc
    election_back_off_test.cc
    stall_watch_test.cc
    identity_test.cc
    group_request_client_test.cc
    log_clock_test.cc
    machine_clock_test.cc
    shard_test.cc
    liveness_monitor_test.cc
    work_list_test.cc
    write_queue_test.cc
  DEPS warren::host warren::log_testing warren::test_support)
