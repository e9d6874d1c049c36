# Apart from the server, so that clients can use it.
warren_library(
  NAME mqtt_codec
  SOURCES packet.cc
  DEPS warren::amqp warren::base warren::broker_message absl::strings)

warren_library(
  NAME mqtt
  SOURCES connection.cc conversion.cc receiver.cc sender.cc session.cc subscribing.cc subscriptions.cc
  DEPS warren::broker_clients warren::broker_mqtt warren::mqtt_codec warren::parameters warren::protocols absl::btree absl::flat_hash_map
    absl::str_format absl::strings)

warren_test(
  NAME mqtt_connection_tests
  SOURCES connection_test.cc
  DEPS warren::broker_testing warren::mqtt warren::test_support)
