warren_test(
  NAME server_cluster_tests
  SOURCES formation_test.cc pending_reset_test.cc partition_log_test.cc peer_call_test.cc peers_file_test.cc
    recovery_files_test.cc seeds_test.cc
  DEPS warren::server warren::transport_grpc_testing warren::test_support)
