warren_library(
  NAME amqp_client
  SOURCES
    channel.cc
    channel_messages.cc
    co.cc
    confirm_window.cc
    connection.cc
    error.cc
    message.cc
    options.cc
    output.cc
    session.cc
    session_content.cc
    session_handshake.cc
    stream.cc
  DEPS
    warren::amqp warren::base absl::any_invocable absl::function_ref absl::status absl::statusor
    absl::strings absl::time Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads)

warren_test(
  NAME amqp_client_tests
  SOURCES
    channel_test.cc
    confirm_window_test.cc
    connection_test.cc
    parts_test.cc
    session_test.cc
    stream_test.cc
  DEPS warren::amqp_client warren::test_support)
