warren_add_folders(
  ports messages limits routing topology access accounting publishing consuming clients queues streams standby/copies catalog standby
  dead_letters testing events)

warren_library(
  NAME broker
  SOURCES
    bootstrap.cc
    broker.cc
    broker_core.cc
    client_id.cc
    cluster_name.cc
    count_exchange.cc
    exchange_history.cc
    catalog_changes.cc
    bootstrap_check.cc
    ineffective_settings.cc
    loss_events.cc
    lost_nodes.cc
    majority_recovery.cc
    maintenance.cc
    local_client.cc
    quota_meter.cc
    requests.cc
    partition_handler.cc
    member_list.cc
    server_properties.cc
    shard_broker.cc
    shard_queue_events.cc
    shard_quotas.cc
    shard_report.cc
    shard_standby.cc
    standalone_transport.cc
    trace_route.cc
    vhost_defaults.cc
  DEPS
    warren::broker_accounting warren::broker_limits warren::broker_catalog warren::broker_queues warren::broker_dead_letters
    warren::broker_standby warren::broker_events warren::broker_clients warren::access warren::definitions warren::parameters warren::transport absl::any_invocable
    absl::flat_hash_map absl::strings absl::synchronization fmt::fmt)

warren_test(
  NAME broker_tests
  SOURCES
    broker_test.cc client_id_test.cc count_exchange_test.cc bootstrap_test.cc
    ineffective_settings_test.cc requests_test.cc member_list_test.cc partition_handler_test.cc
    server_properties_test.cc
  DEPS
    warren::broker warren::broker_node_client warren::broker_test_client warren::broker_testing warren::log_disk_testing warren::replication_testing
    warren::test_support)
