warren_library(
  NAME standby
  SOURCES
    copied_queue.cc copy.cc copy_log.cc coverage.cc formats.cc head_table.cc index_map.cc receiver.cc
    send_window.cc sender.cc source.cc take_over.cc
  DEPS warren::base warren::queue warren::raft warren::replication_protocol warren::session absl::btree absl::status
    absl::statusor absl::time zstd)

warren_test(
  NAME standby_tests
  SOURCES
    copied_queue_test.cc copy_test.cc coverage_test.cc formats_test.cc head_table_test.cc index_map_test.cc
    receiver_test.cc send_window_test.cc sender_test.cc source_test.cc take_over_test.cc
  DEPS warren::standby warren::test_support)
