warren_library(
  NAME standby
  SOURCES copy.cc head_table.cc receiver.cc sender.cc source.cc take_over.cc
  DEPS warren::base warren::queue warren::raft warren::replication_protocol warren::session absl::btree absl::status
    absl::statusor absl::time)

warren_test(
  NAME standby_tests
  SOURCES copy_test.cc head_table_test.cc receiver_test.cc sender_test.cc source_test.cc take_over_test.cc
  DEPS warren::standby warren::test_support)
