warren_library(
  NAME log_disk
  SOURCES
    data_lock.cc
    posix_error.cc
    posix_file.cc
    posix_file_system.cc
    replace_file.cc
  DEPS warren::base absl::cleanup absl::status absl::statusor absl::strings fmt::fmt)

# For the tests alone.
warren_library(
  NAME log_disk_testing
  SOURCES
    testing/simulated_content.cc
    testing/simulated_disk.cc
    testing/simulated_disk_faults.cc
    testing/simulated_env.cc
    testing/simulated_env_files.cc
    testing/simulated_names.cc
  DEPS warren::log_disk RocksDB::rocksdb-shared)

warren_test(
  NAME log_disk_tests
  SOURCES
    data_lock_test.cc
    posix_file_system_test.cc
    testing/simulated_disk_test.cc
    testing/simulated_env_test.cc
  DEPS warren::log_disk warren::log_disk_testing warren::test_support)
