warren_library(
  NAME formation
  COLD
  SOURCES cluster_finder.cc recovery_watch.cc retried_call.cc split_detector.cc
  UNOPTIMISED .*
  DEPS warren::base warren::raft absl::status absl::statusor absl::strings absl::time)

warren_test(
  NAME formation_tests
  SOURCES cluster_finder_test.cc recovery_watch_test.cc split_detector_test.cc
  DEPS warren::formation warren::test_support)
