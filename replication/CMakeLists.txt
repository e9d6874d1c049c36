warren_add_folders(protocol log transport liveness wire host session simple)

warren_library(
  NAME replication
  SOURCES node.cc
  DEPS warren::host warren::queue)

# For tests and benchmarks.
warren_library(
  NAME replication_load
  SOURCES testing/load.cc
  DEPS warren::replication)

# For tests.
warren_library(
  NAME replication_testing
  SOURCES testing/file_damage.cc testing/test_cluster.cc
  DEPS
    warren::replication_load warren::base_logging warren::log_disk_testing warren::transport GTest::gtest fmt::fmt)

warren_test(
  NAME replication_tests
  COST 100
  SOURCES
    damage_test.cc
    log_time_test.cc
    memory_queue_test.cc
    node_amnesia_test.cc
    node_rounds_test.cc
    node_test.cc
    node_waiting_test.cc
    stream_repair_test.cc
  DEPS warren::replication warren::replication_testing warren::test_support)
