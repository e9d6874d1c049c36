warren_library(
  NAME log_wal
  OPTIMISED
  SOURCES
    assemble.cc
    chain_walk.cc
    frame.cc
    frame_bytes.cc
    frame_builder.cc
    item.cc
    old_tags.cc
    sectors.cc
    segment_files.cc
    segment_supply.cc
    segment_header.cc
    segment_read.cc
    segment_scan.cc
    watermark_file.cc
  APART segment_header.cc watermark_file.cc
  DEPS warren::base warren::log_disk warren::raft absl::status absl::statusor absl::strings)

# For the tests alone.
warren_library(
  NAME log_wal_testing
  SOURCES
    testing/hostile_body.cc
    testing/log_image.cc
  DEPS warren::log_wal)

warren_test(
  NAME log_wal_tests
  SOURCES
    frame_builder_test.cc
    frame_test.cc
    item_test.cc
    log_damage_test.cc
    log_scan_test.cc
    sectors_test.cc
    segment_files_test.cc
    segment_header_test.cc
    watermark_file_test.cc
  DEPS warren::log_wal warren::log_wal_testing warren::log_disk_testing warren::test_support)
