warren_library(
  NAME broker_message
  SOURCES annotations.cc message.cc message_position.cc mqtt_envelope.cc mqtt_topic.cc sections.cc
  DEPS warren::access warren::amqp warren::amqp10_conversion warren::base warren::queue absl::status absl::statusor absl::strings)
