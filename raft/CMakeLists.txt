warren_library(
  NAME raft
  SOURCES
    core/amnesia.cc
    codec_entry.cc
    codec_hard_state.cc
    codec_header.cc
    codec_message.cc
    codec_snapshot.cc
    config.cc
    config_change.cc
    core/core.cc
    core/core_election.cc
    core/core_events.cc
    core/core_recovery.cc
    core/core_messages.cc
    inflight_window.cc
    core/leader.cc
    core/leader_replication.cc
    core/log.cc
    core/member.cc
    membership.cc
    message.cc
    output.cc
    core/peers.cc
    progress.cc
    core/read_queue.cc
    core/receiver.cc
    term_runs.cc
    trace.cc
  DEPS warren::base absl::inlined_vector absl::status absl::statusor absl::strings)

# Only for tests.
warren_library(
  NAME raft_testing
  SOURCES
    testing/builders.cc
    testing/cluster.cc
    testing/member.cc
  DEPS warren::raft)

warren_test(
  NAME raft_tests
  SOURCES
    core/amnesia_test.cc
    core/apply_window_test.cc
    config_change_test.cc
    config_test.cc
    core/core_amnesia_cure_test.cc
    core/core_amnesia_test.cc
    core/core_backpressure_test.cc
    core/core_catch_up_test.cc
    core/core_commit_test.cc
    core/core_durability_test.cc
    core/core_election_test.cc
    core/core_host_test.cc
    core/core_hostile_test.cc
    core/core_joint_test.cc
    core/core_recovery_test.cc
    core/core_liveness_test.cc
    core/core_membership_test.cc
    core/core_output_test.cc
    core/core_pre_vote_test.cc
    core/core_read_test.cc
    core/core_replication_test.cc
    core/core_snapshot_test.cc
    core/core_suspicion_test.cc
    core/core_transfer_test.cc
    core/core_vote_test.cc
    inflight_window_test.cc
    core/log_read_test.cc
    core/log_snapshot_test.cc
    core/log_test.cc
    membership_test.cc
    message_test.cc
    node_set_test.cc
    core/peers_test.cc
    progress_test.cc
    quorum_test.cc
    core/read_queue_test.cc
    term_runs_test.cc
    trace_test.cc
    core/vote_tally_test.cc
  DEPS warren::raft warren::raft_testing warren::test_support)

warren_test(
  NAME raft_codec_tests
  SOURCES
    codec_entry_test.cc
    codec_message_test.cc
    codec_snapshot_test.cc
  DEPS warren::raft warren::test_support)
