warren_library(
  NAME standby_sim
  SOURCES active_site.cc connection.cc failover.cc setup.cc simulation.cc standby_site.cc workers.cc
  DEPS warren::base warren::seed_runs warren::session warren::standby absl::any_invocable absl::strings absl::time)

warren_program(
  NAME warren-standby-sim
  SOURCES main.cc
  DEPS warren::standby_sim)

warren_test(
  NAME standby_sim_tests
  SOURCES simulation_test.cc
  DEPS warren::standby_sim)
