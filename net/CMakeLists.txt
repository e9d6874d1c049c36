warren_library(
  NAME net
  SOURCES
    sockets/acceptor.cc
    address.cc
    certificate_name.cc
    sockets/half_open.cc
    list_downloads.cc
    sockets/listen.cc
    sockets/listeners.cc
    loop.cc
    loop_thread.cc
    network.cc
    sockets/proxy_header.cc
    revocation_lists.cc
    sockets/socket_connection.cc
    sockets/socket_shard.cc
    stream.cc
    tls_context.cc
    sockets/tls_stream.cc
  DEPS
    warren::base warren::base_logging warren::net_http_client absl::any_invocable absl::btree
    absl::cleanup absl::flat_hash_map absl::flat_hash_set absl::status absl::statusor absl::strings
    absl::synchronization absl::time OpenSSL::SSL OpenSSL::Crypto)

warren_library(
  NAME net_http_client
  COLD
  SOURCES http_client.cc
  DEPS warren::base absl::status absl::statusor absl::strings absl::synchronization absl::time PkgConfig::CURL)

add_subdirectory(http)
add_subdirectory(testing)

warren_test(
  NAME net_tests
  SOURCES
    sockets/half_open_test.cc
    list_downloads_test.cc
    sockets/listen_test.cc
    network_test.cc
    loop_test.cc
    loop_thread_test.cc
    sockets/proxy_header_test.cc
    sockets/socket_connection_test.cc
    tls_test.cc
  DEPS warren::net warren::net_testing warren::test_support)
