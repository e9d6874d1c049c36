warren_library(
  NAME operations
  COLD
  SOURCES
    clients/access.cc
    definitions/accounts.cc
    backup/backup_status.cc
    statistics/balance.cc
    messages/batch_publisher.cc
    definitions/catalog_differences.cc
    clients/clients.cc
    clients/mqtt.cc
    statistics/cluster_events.cc
    queues/consumers.cc
    context/context.cc
    messages/dead_letters.cc
    diagnosis/diagnose.cc
    diagnosis/observation.cc
    diagnosis/outcome.cc
    diagnosis/rule.cc
    diagnosis/rules/aging_messages.cc
    diagnosis/rules/alarm_forecast.cc
    diagnosis/rules/blocked_publishers.cc
    diagnosis/rules/connection_churn.cc
    diagnosis/rules/standby/copy_set_aside.cc
    diagnosis/rules/cpu_starvation.cc
    diagnosis/rules/dead_link.cc
    diagnosis/rules/discarded_messages.cc
    diagnosis/rules/expiring_certificate.cc
    diagnosis/rules/failing_client.cc
    diagnosis/rules/growing_queue.cc
    diagnosis/rules/growing_use.cc
    diagnosis/rules/hung_disk.cc
    diagnosis/rules/ineffective_setting.cc
    diagnosis/rules/lagging_link.cc
    diagnosis/rules/lagging_replica.cc
    diagnosis/rules/lost_messages.cc
    diagnosis/rules/lost_redundancy.cc
    diagnosis/rules/mirrored_queues.cc
    diagnosis/rules/missing_data.cc
    diagnosis/rules/no_consumer.cc
    diagnosis/rules/no_majority.cc
    diagnosis/rules/node_down.cc
    diagnosis/rules/outdated_policy.cc
    diagnosis/rules/standby/overdue_backup.cc
    diagnosis/rules/queue_churn.cc
    diagnosis/rules/queue_unavailable.cc
    diagnosis/rules/repeated_elections.cc
    diagnosis/rules/standby/replaced_site.cc
    diagnosis/rules/requeue_loop.cc
    diagnosis/rules/second_cluster.cc
    diagnosis/rules/slow_disk.cc
    diagnosis/rules/standby/standby_behind.cc
    diagnosis/rules/standby/standby_policy.cc
    diagnosis/rules/stuck_consumer.cc
    diagnosis/rules/standby/uncopied_stream.cc
    diagnosis/rules/standby/unfinished_restore.cc
    diagnosis/rules/unfinished_work.cc
    diagnosis/rules/unmerged_definitions.cc
    diagnosis/rules/unroutable_messages.cc
    diagnosis/rules/unsafe_configuration.cc
    diagnosis/rules/vhost_quota.cc
    diagnosis/settings.cc
    status/finding.cc
    status/health.cc
    backup/holding_queues.cc
    statistics/ledger_file.cc
    status/links.cc
    statistics/load_meter.cc
    definitions/losses.cc
    messages/message_mover.cc
    messages/message_scan.cc
    queues/message_search.cc
    queues/mirrors.cc
    context/missing_nodes.cc
    status/node.cc
    membership/node_evacuation.cc
    membership/node_removal.cc
    statistics/outcomes.cc
    definitions/policy_notes.cc
    definitions/preview.cc
    statistics/queue_census.cc
    statistics/queue_facts.cc
    messages/queue_requests.cc
    queues/queue_totals.cc
    queues/queue_type.cc
    queues/queue_type_rules.cc
    queues/queues.cc
    definitions/quotas.cc
    status/recent.cc
    membership/recovery.cc
    membership/recovery_plan.cc
    messages/redrive.cc
    queues/replicas.cc
    reporter.cc
    backup/restore.cc
    backup/restore_additions.cc
    statistics/samples.cc
    standby/standby.cc
    standby/standby_losses.cc
    standby/standby_roles.cc
    statistics/statistics.cc
    membership/stop_advisor.cc
    messages/stored_messages.cc
    messages/stored_messages_stream.cc
    messages/stream_access.cc
    streams/stream_clients.cc
    streams/stream_contents.cc
    statistics/stream_lag.cc
    streams/streams.cc
    tracing/trace_folder.cc
    tracing/trace_format.cc
    tracing/tracers.cc
    tracing/traces.cc
    statistics/trends.cc
  DEPS
    warren::access warren::amqp10_conversion warren::broker_streams warren::message_admin_proto warren::standby_admin_proto warren::stream
    warren::backup_admin_proto warren::standby
    warren::auth warren::base_logging warren::broker warren::catalog warren::definitions warren::federation
    warren::links warren::placement warren::reports_proto warren::shovel absl::cord absl::flat_hash_map
    absl::inlined_vector absl::status absl::statusor absl::strings absl::synchronization absl::time Boost::json)

warren_test(
  NAME operations_tests
  SOURCES status/recent_test.cc diagnosis/outcome_rules_test.cc diagnosis/rule_test.cc
    queues/queue_totals_test.cc queues/queue_type_rules_test.cc
    membership/recovery_plan_test.cc backup/restore_additions_test.cc statistics/samples_test.cc standby/standby_test.cc
    membership/stop_advisor_test.cc tracing/trace_folder_test.cc tracing/trace_format_test.cc statistics/trends_test.cc
  DEPS warren::operations warren::catalog_testing warren::log_disk_testing warren::test_support)
