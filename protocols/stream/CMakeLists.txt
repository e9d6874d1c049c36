# Does not link the broker, so that clients can use it.
warren_library(
  NAME stream_codec
  SOURCES field_reader.cc field_writer.cc frame.cc
  DEPS warren::amqp warren::base warren::stream)

warren_test(
  NAME stream_codec_tests
  SOURCES codec_test.cc frame_test.cc
  DEPS warren::stream_codec warren::test_support)
