warren_library(
  NAME host
  SOURCES
    config.cc
    threads/dispatcher.cc
    threads/entry_reader.cc
    entry_sizes.cc
    group/fetch_message.cc
    group/fetcher.cc
    removed_groups.cc
    group/election_timing.cc
    group/group.cc
    group/group_elections.cc
    group/group_kinds.cc
    group/group_lost_entries.cc
    group/group_members.cc
    group/group_move.cc
    group/group_output.cc
    group/group_reads.cc
    group/group_requests.cc
    group_spec.cc
    machine_kinds.cc
    group/group_stalled.cc
    group/group_upkeep.cc
    shard/create_unless_led.cc
    shard/relay.cc
    group/request_gate.cc
    group/result_table.cc
    shard/retry_queue.cc
    identity.cc
    shard/group_request_client.cc
    shard/shard.cc
    shard/shard_groups.cc
    shard/shard_items.cc
    shard/shard_send.cc
    threads/held_output.cc
    threads/shard_thread.cc
    threads/shared_rounds.cc
    threads/liveness_monitor.cc
    threads/machine_clock.cc
    group/write_queue.cc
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
    shard/append_timer_test.cc
    shard/election_rate_limiter_test.cc
    entry_sizes_test.cc
    group/fetch_rate_limiter_test.cc
    group/fetch_message_test.cc
    group/fetcher_test.cc
    removed_groups_test.cc
    group_spec_test.cc
    shard/relay_test.cc
    group/request_gate_test.cc
    shard/retry_queue_test.cc
    group/election_back_off_test.cc
    group/stall_watch_test.cc
    identity_test.cc
    shard/group_request_client_test.cc
    group/log_clock_test.cc
    threads/held_output_test.cc
    threads/machine_clock_test.cc
    threads/shared_rounds_test.cc
    shard/shard_clock_test.cc
    shard/shard_test.cc
    threads/liveness_monitor_test.cc
    shard/work_list_test.cc
    group/write_queue_test.cc
    group/commit_lag_test.cc
    group/election_timing_test.cc
    group/leadership_test.cc
    group/pending_reads_test.cc
    group/promotions_test.cc
    group/sent_snapshots_test.cc
    group/served_fetch_test.cc
    group/snapshot_schedule_test.cc
  DEPS warren::host warren::log_testing warren::test_support)
