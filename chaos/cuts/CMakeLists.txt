warren_library(
  NAME cut_sim
  SOURCES active_site.cc connection.cc failover.cc setup.cc simulation.cc standby_site.cc workers.cc
  DEPS warren::base warren::seed_runs warren::session warren::standby absl::any_invocable absl::strings absl::time)

warren_program(
  NAME warren-cut-sim
  SOURCES main.cc
  DEPS warren::cut_sim)

warren_test(
  NAME cut_sim_tests
  SOURCES simulation_test.cc
  DEPS warren::cut_sim)
