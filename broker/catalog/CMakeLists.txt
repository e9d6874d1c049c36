warren_library(
  NAME broker_catalog
  SOURCES catalog_call.cc catalog_directory.cc catalog_host.cc catalog_machine.cc replicas/replica_reconciler.cc replicas/catalog_replica_reconciler.cc replicas/member_replacer.cc migrating_queues.cc replicas/mirror_reconciler.cc cluster_state_monitor.cc overlay_file.cc overlay_host.cc queue_reconciler.cc queue_reconciler_configure.cc queue_reconciler_delete.cc
    queue_reconciler_losses.cc queue_reconciler_placement.cc queue_reconciler_start.cc queue_states.cc queue_types.cc temporary_queue_remover.cc
  DEPS
    warren::broker_copies warren::broker_ports warren::broker_limits warren::broker_streams warren::topology warren::catalog warren::partitions warren::placement warren::replication warren::log_disk warren::amqp warren::base
    absl::any_invocable absl::btree absl::flat_hash_map absl::flat_hash_set absl::status absl::synchronization
    absl::time fmt::fmt)

# For tests.
warren_library(
  NAME broker_catalog_testing
  SOURCES testing/catalog_node.cc
  UNOPTIMISED .*
  DEPS warren::broker_catalog warren::log_disk_testing warren::transport GTest::gtest)

warren_test(
  NAME broker_catalog_tests
  COST 100
  SOURCES catalog_call_test.cc catalog_directory_test.cc cluster_test.cc replicas/replica_reconciler_test.cc replicas/member_replacer_test.cc overlay_host_test.cc queue_reconciler_test.cc queue_states_test.cc topology_publisher_test.cc
  DEPS
    warren::broker_catalog warren::broker_catalog_testing warren::broker_queues warren::replication_testing
    warren::test_support)
