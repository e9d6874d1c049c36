warren_library(
  NAME log_inspect
  SOURCES inspector.cc
  DEPS warren::log absl::status absl::statusor absl::strings)

warren_program(NAME warren-inspect UNOPTIMISED SOURCES main.cc DEPS warren::log_inspect CLI11::CLI11)

warren_test(
  NAME log_inspect_tests
  SOURCES inspector_test.cc
  DEPS warren::log_inspect warren::log_testing warren::test_support)
