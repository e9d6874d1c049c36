warren_library(
  NAME broker_clients
  SOURCES client_blocking.cc client_channel.cc client_context.cc client_id.cc client_list.cc client_quota.cc declarer.cc
    eviction.cc exchange_watchers.cc queue_access.cc stream_selection.cc stream_writer.cc super_streams.cc
    transactions.cc unfinished_bodies.cc
  DEPS
    warren::amqp10_conversion warren::broker_access warren::broker_events warren::broker_accounting warren::broker_limits warren::catalog warren::consuming
    warren::publishing absl::btree absl::flat_hash_map absl::flat_hash_set absl::strings fmt::fmt)

warren_test(
  NAME broker_clients_tests
  SOURCES client_id_test.cc client_list_test.cc queue_access_test.cc stream_selection_test.cc
  DEPS warren::broker_clients warren::broker_test_client warren::test_support)
