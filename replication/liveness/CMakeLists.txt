warren_library(
  NAME liveness
  OPTIMISED
  SOURCES
    heartbeat_codec.cc clock_choice.cc config.cc liveness.cc published_row.cc sent_beats.cc suspicion.cc
  DEPS warren::base warren::raft absl::btree absl::status absl::statusor absl::strings absl::time)

# For the tests alone.
warren_library(
  NAME liveness_testing
  OPTIMISED
  SOURCES testing/model_cluster.cc testing/model_faults.cc
  DEPS warren::liveness)

warren_test(
  NAME liveness_tests
  SOURCES
    heartbeat_codec_test.cc
    clock_choice_test.cc
    config_test.cc
    lease_test.cc
    liveness_model_test.cc
    liveness_test.cc
    log_watch_test.cc
    published_row_test.cc
    sent_beats_test.cc
    slow_network_test.cc
  DEPS warren::liveness warren::liveness_testing warren::test_support)
