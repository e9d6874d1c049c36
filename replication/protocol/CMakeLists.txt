warren_library(
  NAME replication_protocol
  OPTIMISED
  SOURCES history.cc message_codec.cc message_codec_reply.cc session_id.cc ticket.cc
  DEPS warren::base warren::queue warren::raft absl::status absl::statusor absl::strings absl::time)

warren_test(
  NAME replication_protocol_tests
  SOURCES history_test.cc message_codec_test.cc session_id_test.cc
  DEPS warren::replication_protocol warren::session warren::test_support)
