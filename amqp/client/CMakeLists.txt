warren_library(
  NAME amqp_client
  EXCEPTIONS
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

# clang 14 cannot compile coroutines with this sanitizer.
target_compile_options(warren_amqp_client PUBLIC $<$<CXX_COMPILER_ID:Clang>:-fno-sanitize=function>)

warren_test(
  NAME amqp_client_tests
  EXCEPTIONS
  SOURCES
    channel_test.cc
    confirm_window_test.cc
    connection_test.cc
    parts_test.cc
    session_test.cc
    stream_test.cc
  DEPS warren::amqp_client warren::test_support)

# g++ 12 gives a wrong warning about the memory of coroutines with -O1, which tests use.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set_source_files_properties(connection_test.cc PROPERTIES COMPILE_OPTIONS
    -Wno-mismatched-new-delete)
endif()
