warren_library(
  NAME crash
  SOURCES
    crash_points.cc
    damage.cc
    damage_trial.cc
    driver.cc
    driver_writes.cc
    entry_book.cc
    group_model.cc
    kill_loop.cc
    kill_writer.cc
    machine.cc
    oracle.cc
    oracle_damage.cc
    program.cc
    read_check.cc
    setup.cc
    store_check.cc
    trial.cc
  DEPS
    warren::log
    warren::log_disk_testing
    warren::log_store
    warren::log_wal
    warren::log_wal_testing
    warren::seed_runs
    absl::strings
    absl::time
    fmt::fmt
    Threads::Threads)

warren_program(
  NAME warren-crash
  SOURCES main.cc
  DEPS warren::crash)

warren_test(
  NAME crash_tests
  SOURCES
    group_model_test.cc
    memory_log_test.cc
    oracle_test.cc
    trial_test.cc
  DEPS warren::crash
  TIMEOUT 300)

# Uses a real process and the real disk.
add_test(NAME crash.kill_loop COMMAND warren-crash --kills 5)
set_tests_properties(crash.kill_loop PROPERTIES TIMEOUT 120)
