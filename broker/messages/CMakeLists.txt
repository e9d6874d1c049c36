warren_library(
  NAME broker_message
  SOURCES message.cc message_position.cc
  DEPS warren::amqp warren::base warren::queue absl::status absl::statusor absl::strings)
