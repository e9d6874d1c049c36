warren_library(
  NAME amqp10_filters
  SOURCES property_filter.cc scalar.cc sql_filter.cc sql_parser.cc
  DEPS warren::amqp10 warren::base absl::statusor absl::strings)

warren_test(
  NAME amqp10_filters_tests
  SOURCES filter_test.cc
  DEPS warren::amqp10_filters warren::test_support)
