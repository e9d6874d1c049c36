# Only headers. warren_fuzz_replay() compiles fuzz_replay_main.cc.
warren_library(
  NAME test_support
  DEPS absl::status absl::statusor absl::strings GTest::gmock)

warren_test(
  NAME test_support_tests
  SOURCES status_matchers_test.cc
  DEPS warren::test_support)
