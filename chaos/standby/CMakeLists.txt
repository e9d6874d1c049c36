warren_library(
  NAME standby_sim
  SOURCES
    course.cc
    course_losses.cc
    definitions.cc
    deposit_book.cc
    depositors.cc
    depot_watch.cc
    job_book.cc
    running_backup.cc
    salvage.cc
    setup.cc
    site_watch.cc
    sites.cc
    wan.cc
    workers.cc
  DEPS
    warren::backup warren::broker_sim warren::standby absl::any_invocable absl::statusor absl::strings absl::time
    fmt::fmt)

warren_program(
  NAME warren-standby-sim
  SOURCES main.cc
  DEPS warren::standby_sim)

warren_test(
  NAME standby_sim_tests
  COST 300
  SOURCES deposit_book_test.cc simulation_test.cc
  DEPS warren::standby_sim
  TIMEOUT 300)
