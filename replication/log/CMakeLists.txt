add_subdirectory(disk)
add_subdirectory(wal)
add_subdirectory(store)
add_subdirectory(inspect)

warren_library(
  NAME log
  OPTIMISED
  SOURCES
    config.cc
    engine_maintenance.cc
    engine_open.cc
    engine_read.cc
    engine_rounds.cc
    engine_files.cc
    engine_submit.cc
    group_state.cc
    group_table.cc
    group_table_replay.cc
    live_segments.cc
    log_engine.cc
    log_store.cc
    memory/memory_group.cc
    memory/memory_log.cc
    entry_location_index.cc
    recent_entries.cc
    retirement.cc
    segment_writer.cc
    disk_space_monitor.cc
    memory/split_log.cc
    files/entry_file_directory.cc
    files/entry_file_set.cc
    threaded_log.cc
    write_check.cc
  DEPS
    warren::base warren::base_logging warren::log_disk warren::log_store warren::log_wal warren::raft
    Threads::Threads absl::btree absl::flat_hash_map absl::flat_hash_set absl::function_ref absl::status absl::statusor
    absl::strings absl::synchronization absl::time)

# For the tests alone.
warren_library(
  NAME log_testing
  SOURCES testing/log_fixture.cc
  UNOPTIMISED .*
  DEPS warren::log warren::log_disk_testing GTest::gtest RocksDB::rocksdb-shared)

warren_test(
  NAME log_tests
  SOURCES
    config_test.cc
    engine_recovery_test.cc
    engine_faults_test.cc
    engine_retirement_test.cc
    engine_files_test.cc
    engine_test.cc
    group_state_test.cc
    group_table_test.cc
    live_segments_test.cc
    memory/memory_log_test.cc
    entry_location_index_test.cc
    recent_entries_test.cc
    round_queue_test.cc
    space_relief_test.cc
    memory/split_log_test.cc
    threaded_log_test.cc
  DEPS warren::log warren::log_testing warren::test_support)
