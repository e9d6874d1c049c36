# Does not link the broker, so that clients can use it.
warren_library(
  NAME stream_codec
  SOURCES field_reader.cc field_writer.cc frame.cc
  DEPS warren::amqp warren::base warren::stream)

warren_library(
  NAME stream_protocol
  SOURCES connection.cc handshake.cc publishers.cc session.cc subscriptions.cc topology_requests.cc
    user_id_check.cc
  DEPS warren::amqp10 warren::broker_clients warren::protocols warren::stream_codec absl::btree absl::strings)

warren_test(
  NAME stream_codec_tests
  SOURCES codec_test.cc frame_test.cc
  DEPS warren::stream_codec warren::test_support)

warren_test(
  NAME stream_protocol_tests
  SOURCES session_test.cc
  DEPS warren::stream_protocol warren::broker_testing warren::test_support)
