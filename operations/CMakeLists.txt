warren_library(
  NAME operations
  COLD
  SOURCES
    access.cc
    accounts.cc
    backup_status.cc
    balance.cc
    batch_publisher.cc
    catalog_differences.cc
    clients.cc
    cluster_events.cc
    consumers.cc
    context.cc
    dead_letters.cc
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
    finding.cc
    health.cc
    holding_queues.cc
    ledger_file.cc
    links.cc
    load_meter.cc
    losses.cc
    message_mover.cc
    message_scan.cc
    message_search.cc
    mirrors.cc
    missing_nodes.cc
    node.cc
    node_evacuation.cc
    node_removal.cc
    outcomes.cc
    policy_notes.cc
    preview.cc
    queue_census.cc
    queue_facts.cc
    queue_requests.cc
    queue_totals.cc
    queue_type.cc
    queue_type_rules.cc
    queues.cc
    quotas.cc
    recent.cc
    recovery.cc
    recovery_plan.cc
    redrive.cc
    replicas.cc
    reporter.cc
    restore.cc
    restore_additions.cc
    samples.cc
    standby.cc
    standby_losses.cc
    standby_roles.cc
    statistics.cc
    stop_advisor.cc
    stream_access.cc
    stream_clients.cc
    stream_contents.cc
    stream_lag.cc
    streams.cc
    trace_folder.cc
    trace_format.cc
    tracers.cc
    traces.cc
    trends.cc
  DEPS
    warren::access warren::amqp10_conversion warren::broker_streams warren::message_admin_proto warren::standby_admin_proto warren::stream
    warren::backup_admin_proto warren::standby
    warren::auth warren::base_logging warren::broker warren::catalog warren::definitions warren::federation
    warren::links warren::placement warren::reports_proto warren::shovel absl::cord absl::flat_hash_map
    absl::inlined_vector absl::status absl::statusor absl::strings absl::synchronization absl::time Boost::json)

warren_test(
  NAME operations_tests
  SOURCES recent_test.cc diagnosis/outcome_rules_test.cc diagnosis/rule_test.cc
    queue_totals_test.cc queue_type_rules_test.cc
    recovery_plan_test.cc restore_additions_test.cc samples_test.cc standby_test.cc
    stop_advisor_test.cc trace_folder_test.cc trace_format_test.cc trends_test.cc
  DEPS warren::operations warren::catalog_testing warren::log_disk_testing warren::test_support)
