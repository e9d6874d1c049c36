warren_library(
  NAME stomp
  SOURCES connection.cc conversion.cc frame.cc session.cc subscriptions.cc
  DEPS warren::broker_clients warren::protocols absl::btree absl::str_format absl::strings OpenSSL::Crypto)

warren_test(
  NAME stomp_tests
  SOURCES conversion_test.cc frame_test.cc session_test.cc
  DEPS warren::stomp warren::broker_testing warren::test_support)
