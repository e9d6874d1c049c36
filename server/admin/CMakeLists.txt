warren_test(
  NAME server_admin_tests
  SOURCES admin_port_test.cc certificates_test.cc private_socket_test.cc
  DEPS warren::server warren::net_testing warren::test_support)
