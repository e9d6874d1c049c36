warren_add_folders(
  ports messages limits routing topology access accounting publishing consuming clients queues streams standby/copies catalog standby
  dead_letters mqtt testing events)

warren_library(
  NAME broker
  SOURCES
    settings/bootstrap.cc
    broker.cc
    broker_core.cc
    settings/cluster_name.cc
    quotas/count_exchange.cc
    shard/exchange_history.cc
    catalog_changes.cc
    settings/bootstrap_check.cc
    settings/ineffective_settings.cc
    shard/loss_events.cc
    settings/lost_nodes.cc
    majority_recovery.cc
    maintenance.cc
    local_client.cc
    quotas/quota_meter.cc
    requests.cc
    partition_handler.cc
    member_list.cc
    settings/server_properties.cc
    shard/client_services.cc
    shard/node_tasks.cc
    shard/shard_broker.cc
    shard/shard_queue_events.cc
    shard/shard_quotas.cc
    shard/shard_report.cc
    shard/shard_standby.cc
    standalone_transport.cc
    trace_route.cc
    settings/vhost_defaults.cc
  DEPS
    warren::broker_accounting warren::broker_limits warren::broker_catalog warren::broker_queues warren::broker_dead_letters
    warren::broker_standby warren::broker_events warren::broker_clients warren::broker_mqtt warren::access warren::definitions warren::parameters warren::transport absl::any_invocable
    absl::flat_hash_map absl::strings absl::synchronization fmt::fmt)

warren_test(
  NAME broker_tests
  SOURCES
    broker_test.cc quotas/count_exchange_test.cc settings/bootstrap_test.cc
    settings/ineffective_settings_test.cc requests_test.cc member_list_test.cc partition_handler_test.cc
    settings/server_properties_test.cc
  DEPS
    warren::broker warren::broker_node_client warren::broker_test_client warren::broker_testing warren::log_disk_testing warren::replication_testing
    warren::test_support)
