warren_library(
  NAME broker_limits
  SOURCES alarms.cc connection_counts.cc largest_vhosts.cc login_throttle.cc memory_in_use.cc resource_monitor.cc
    resource_reader.cc shared_rate.cc vhost_quota.cc vhost_quotas.cc
  DEPS
    warren::catalog warren::replication absl::btree absl::status absl::statusor absl::str_format absl::strings
    absl::synchronization absl::time)

warren_test(
  NAME broker_limits_tests
  SOURCES alarms_test.cc connection_counts_test.cc login_throttle_test.cc memory_in_use_test.cc resource_monitor_test.cc
    resource_reader_test.cc vhost_quota_test.cc
  DEPS warren::broker_limits warren::test_support)
