warren_library(
  NAME protocols
  SOURCES frame_budget.cc output_queue.cc socket_client.cc
  DEPS warren::base warren::broker_clients warren::net absl::any_invocable)

warren_add_folders(amqp091 amqp091/testing amqp10 mqtt stomp stream)

warren_test(
  NAME protocols_tests
  SOURCES output_queue_test.cc
  DEPS warren::protocols warren::test_support)
