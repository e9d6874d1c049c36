if(NOT WARREN_FUZZ)
  warren_library(
    NAME broker_test_client
    SOURCES test_client.cc
    UNOPTIMISED .*
    DEPS warren::amqp091 warren::broker_testing absl::strings GTest::gtest)

  warren_library(
    NAME broker_node_client
    SOURCES node_client.cc
    UNOPTIMISED .*
    DEPS warren::amqp091 warren::broker warren::replication_testing GTest::gtest)
endif()
