warren_library(
  NAME amqp
  SOURCES
    methods.cc
    packed_table.cc
    properties.cc
    reply.cc
    sasl.cc
    table.cc
    uri.cc
  DEPS warren::base absl::status absl::statusor absl::strings)

warren_test(
  NAME amqp_tests
  SOURCES
    frame_test.cc
    methods_test.cc
    packed_table_test.cc
    properties_test.cc
    reply_test.cc
    sasl_test.cc
    table_test.cc
    uri_test.cc
  DEPS warren::amqp warren::test_support Boost::json)

warren_add_folders(client)
