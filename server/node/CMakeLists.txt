warren_test(
  NAME server_node_tests
  SOURCES
    client_gate_test.cc directory_origin_test.cc link_events_test.cc loop_heartbeats_test.cc preflight_test.cc
    server_test.cc translate_test.cc
  DEPS warren::server warren::net_testing warren::test_support)
