warren_library(
  NAME stream_sim
  SOURCES amqp_users.cc cursor.cc handle_users.cc simulation.cc stream_book.cc stream_user.cc
  DEPS warren::broker_sim warren::stream absl::any_invocable absl::statusor absl::strings absl::time fmt::fmt)

warren_program(
  NAME warren-stream-sim
  SOURCES main.cc
  DEPS warren::stream_sim)

warren_test(
  NAME stream_sim_tests
  SOURCES simulation_test.cc
  DEPS warren::broker_streams warren::stream_sim
  TIMEOUT 300)
