warren_library(
  NAME parameters
  COLD
  SOURCES component.cc configured_shovel.cc json_text.cc link_control.cc link_position.cc parameter_reader.cc shovel.cc upstream.cc
  DEPS
    warren::amqp warren::amqp10 warren::base warren::catalog absl::status absl::statusor absl::strings Boost::json)

warren_test(
  NAME parameters_tests
  SOURCES component_test.cc configured_shovel_test.cc json_text_test.cc shovel_test.cc
  DEPS warren::parameters warren::test_support)
