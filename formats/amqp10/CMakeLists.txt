warren_library(
  NAME amqp10
  SOURCES published.cc sections.cc value.cc writer.cc
  DEPS warren::amqp warren::base absl::function_ref absl::status absl::strings)

warren_test(
  NAME amqp10_tests
  SOURCES sections_test.cc value_test.cc writer_test.cc
  DEPS warren::amqp10 warren::test_support)

warren_add_folders(conversion filters)
