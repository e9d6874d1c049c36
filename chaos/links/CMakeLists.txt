warren_library(
  NAME link_sim
  SOURCES definitions.cc link_connection.cc link_host.cc simulation.cc traffic.cc
  DEPS
    warren::amqp_client warren::broker_sim warren::federation warren::links_core warren::shovel absl::status
    absl::strings absl::time fmt::fmt)

warren_program(
  NAME warren-link-sim
  SOURCES main.cc
  DEPS warren::link_sim)

warren_test(
  NAME link_sim_tests
  SOURCES simulation_test.cc
  DEPS warren::link_sim
  TIMEOUT 300)
