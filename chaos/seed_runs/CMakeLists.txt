warren_library(
  NAME seed_runs
  SOURCES
    child_run.cc
    command_line.cc
    crash_report.cc
    failed_seeds.cc
    planted_search.cc
    seed_pool.cc
    seed_program.cc
    tally.cc
    timeline.cc
  UNOPTIMISED command_line.cc
  DEPS
    warren::base
    absl::any_invocable
    absl::status
    absl::statusor
    absl::strings
    absl::time
    fmt::fmt
    CLI11::CLI11
    Threads::Threads)

warren_test(
  NAME seed_runs_tests
  SOURCES
    command_line_test.cc
    event_queue_test.cc
    failed_seeds_test.cc
    planted_search_test.cc
    seed_program_test.cc
  DEPS warren::seed_runs)
