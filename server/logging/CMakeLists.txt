warren_library(
  NAME server_logging
  SOURCES audit_log.cc json_line.cc server_log.cc
  DEPS
    warren::base_logging warren::broker_events warren::server_config absl::status absl::statusor absl::strings
    absl::synchronization fmt::fmt)

warren_test(
  NAME server_logging_tests
  SOURCES audit_log_test.cc json_line_test.cc server_log_test.cc
  DEPS warren::server_logging warren::test_support Boost::headers)
