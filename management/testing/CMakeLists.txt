if(NOT WARREN_FUZZ)
  warren_library(
    NAME management_testing
    SOURCES test_api.cc
    UNOPTIMISED .*
    DEPS
      warren::management warren::broker_node_client warren::log_disk_testing
      GTest::gtest)
endif()
