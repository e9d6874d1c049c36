warren_library(
  NAME backup
  COLD
  SOURCES
    archive.cc archive_streams.cc clock_history.cc crypto.cc directory_store.cc earlier_series.cc flow_reader.cc
    inventory.cc queue_filler.cc recorder.cc replay.cc restore.cc restored_definitions.cc retention.cc s3_store.cc
    standby_copy.cc step_batcher.cc stream_sharer.cc verify.cc
  DEPS
    warren::backup_admin_proto warren::base warren::broker_message warren::broker_stream_machine warren::catalog warren::net_http_client
    warren::parameters warren::standby OpenSSL::Crypto absl::btree absl::cleanup absl::status absl::statusor
    absl::str_format absl::strings absl::time)

warren_test(
  NAME backup_tests
  SOURCES backup_test.cc clock_history_test.cc retention_test.cc standby_backup_test.cc step_batcher_test.cc
  DEPS warren::backup warren::test_support)
