warren_library(
  NAME formation_sim
  SOURCES catalogs.cc host.cc setup.cc simulation.cc world.cc
  DEPS warren::base warren::formation warren::seed_runs absl::statusor absl::strings absl::time)

warren_program(
  NAME warren-formation-sim
  SOURCES main.cc
  DEPS warren::formation_sim)

warren_test(
  NAME formation_sim_tests
  SOURCES simulation_test.cc
  DEPS warren::formation_sim)
