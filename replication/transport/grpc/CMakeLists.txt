warren_library(
  NAME transport_grpc
  SOURCES
    byte_buffer.cc
    call_cipher.cc
    channel_arguments.cc
    sockets/dialed_socket.cc
    event_loop.cc
    peer_connection_gate.cc
    grpc_transport.cc
    sockets/host_probe.cc
    incoming_stream.cc
    sockets/name_resolver.cc
    outgoing_stream.cc
    outgoing_stream_write.cc
    over_grpc.cc
    peer_authenticator.cc
    proven_call.cc
    reply_holder.cc
    stranger_limit.cc
    tls.cc
    unauthenticated_connections.cc
  DEPS
    warren::base warren::base_logging warren::transport Threads::Threads absl::inlined_vector
    absl::status absl::statusor absl::strings absl::time gRPC::grpc++ OpenSSL::Crypto)

# For the tests alone.
warren_library(
  NAME transport_grpc_testing
  SOURCES testing/certificates.cc testing/raw_client.cc testing/slow_link.cc testing/test_node.cc
  UNOPTIMISED .*
  DEPS
    warren::base_logging warren::transport_grpc warren::transport_testing GTest::gtest OpenSSL::Crypto)

# Debian's gRPC is not instrumented, so ThreadSanitizer sees races in it where there are none; what
# would silence them silences ours too. Threads are its matter with the in-process transport.
if(WARREN_SANITIZE MATCHES "thread")
  set(WARREN_FUZZ ON)  # In this folder: registers tests, and builds none.
endif()

warren_test(
  NAME transport_grpc_tests
  SOURCES
    ../testing/transport_contract_test.cc
    call_cipher_test.cc
    connection_rate_test.cc
    event_loop_test.cc
    peer_connection_gate_test.cc
    grpc_transport_test.cc
    sockets/name_resolver_test.cc
    peer_authenticator_test.cc
    peer_secret_test.cc
    reply_holder_test.cc
    slow_peer_test.cc
    stranger_limit_test.cc
    tls_test.cc
    unauthenticated_connections_test.cc
  DEPS warren::transport_grpc warren::transport_grpc_testing warren::test_support)
