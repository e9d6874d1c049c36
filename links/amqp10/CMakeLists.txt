warren_library(
  NAME links_amqp10
  SOURCES client.cc translated_channel.cc translated_messages.cc translating_stream.cc translator.cc
  DEPS
    warren::amqp10_conversion warren::amqp10_frames warren::amqp_client warren::broker_message absl::btree absl::status
    absl::statusor absl::strings absl::time Boost::headers)

warren_test(
  NAME links_amqp10_tests
  SOURCES translator_test.cc
  DEPS warren::links_amqp10 warren::amqp10_protocol warren::broker_testing warren::test_support)
