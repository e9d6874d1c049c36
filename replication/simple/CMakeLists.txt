warren_library(
  NAME simple_machine
  SOURCES client_table.cc group_caller.cc group_client.cc simple_call.cc simple_replica.cc
  DEPS warren::replication)

warren_test(
  NAME simple_machine_tests
  SOURCES client_table_test.cc group_client_test.cc
  DEPS warren::simple_machine warren::replication_testing warren::test_support)
