warren_library(
  NAME shovel
  SOURCES
    http_fields.cc http_forwarder.cc publish_properties.cc queue_length.cc shovel_logic.cc
    shovel_status.cc shovels.cc
  DEPS
    warren::definitions warren::links warren::parameters absl::status absl::statusor absl::strings
    absl::time Boost::json)

warren_test(
  NAME shovel_tests
  SOURCES http_fields_test.cc http_forwarder_test.cc queue_length_test.cc shovel_logic_test.cc
    shovels_test.cc
  DEPS
    warren::shovel warren::links_testing warren::broker_node_client warren::log_disk_testing
    warren::test_support)
