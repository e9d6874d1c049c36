warren_library(
  NAME net_http
  SOURCES
    blocking_handler.cc
    http_conversation.cc
    http_exchange.cc
    http_handler.cc
    http_parser.cc
    http_server.cc
    query.cc
    websocket.cc
  APART http_parser.cc
  DEPS
    warren::base warren::net absl::any_invocable absl::status absl::statusor absl::strings absl::synchronization absl::time
    Boost::headers)

warren_test(
  NAME net_http_tests
  SOURCES
    blocking_handler_test.cc
    http_client_test.cc
    http_conversation_test.cc
    http_parser_test.cc
    http_server_test.cc
    websocket_test.cc
  DEPS warren::net_http warren::net_http_client warren::net_testing warren::test_support)
