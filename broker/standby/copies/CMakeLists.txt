warren_library(
  NAME broker_copies
  SOURCES copy_replica.cc copy_replica_leader.cc copy_replica_salvage.cc salvage.cc
  DEPS warren::broker_streams warren::replication warren::standby absl::status absl::statusor absl::strings)

warren_test(
  NAME broker_copies_tests
  SOURCES copy_replica_test.cc waiting_sessions_test.cc
  DEPS warren::broker_copies warren::replication_testing warren::session_testing warren::test_support)
