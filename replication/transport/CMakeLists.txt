add_subdirectory(grpc)

warren_library(
  NAME transport
  SOURCES config.cc connect_schedule.cc frame.cc hello.cc hello_codec.cc in_process.cc outbox.cc transport.cc
  DEPS warren::base warren::raft Threads::Threads absl::status absl::statusor absl::strings absl::time)

# For the tests alone.
warren_library(
  NAME transport_testing
  SOURCES testing/recording_listener.cc
  DEPS warren::transport warren::test_support GTest::gtest)

# The contract's suite is compiled into each implementation's tests: a linker may drop from a library
# what nobody calls.
warren_test(
  NAME transport_tests
  SOURCES
    config_test.cc
    connect_schedule_test.cc
    frame_test.cc
    hello_test.cc
    in_process_test.cc
    outbox_test.cc
    testing/transport_contract_test.cc
  APART testing/transport_contract_test.cc
  DEPS warren::transport warren::transport_testing warren::test_support)
