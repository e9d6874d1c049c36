warren_library(
  NAME amqp10_conversion
  SOURCES envelope.cc from_amqp091.cc names.cc shown_message.cc table_writer.cc to_amqp091.cc
  DEPS warren::amqp warren::amqp10 warren::base absl::strings)

warren_test(
  NAME amqp10_conversion_tests
  SOURCES envelope_test.cc from_amqp091_test.cc to_amqp091_test.cc
  DEPS warren::amqp10_conversion warren::test_support)
