warren_library(
  NAME cli
  COLD
  SOURCES
    commands/backup.cc
    commands/backup_connection.cc
    call.cc
    columns.cc
    commands/backup_commands.cc
    commands/cluster_commands.cc
    commands/connection_commands.cc
    commands/control_commands.cc
    commands/definitions_commands.cc
    commands/diagnostic_commands.cc
    commands/encryption_commands.cc
    commands/federation_commands.cc
    commands/health_commands.cc
    commands/help_commands.cc
    commands/message_commands.cc
    commands/migration_commands.cc
    commands/mirror_commands.cc
    commands/node_commands.cc
    commands/parameter_commands.cc
    commands/permission_commands.cc
    commands/plugin_commands.cc
    commands/policy_commands.cc
    commands/queue_commands.cc
    commands/replica_commands.cc
    commands/routing_commands.cc
    commands/shovel_commands.cc
    commands/standby_commands.cc
    commands/stream_commands.cc
    commands/user_commands.cc
    commands/vhost_commands.cc
    definitions_upload.cc
    commands/balance.cc
    commands/doctor.cc
    erlang_term.cc
    connection/exit_code.cc
    help.cc
    line.cc
    connection/local_nodes.cc
    manual.cc
    memory_unit.cc
    migration/steps/abort.cc
    migration/auto_delete.cc
    migration/steps/back.cc
    migration/steps/back_definitions.cc
    migration/back_policies.cc
    migration/blocking_clients.cc
    migration/steps/check.cc
    migration/compared_definitions.cc
    migration/steps/continuity.cc
    migration/findings.cc
    migration/steps/finish.cc
    migration/steps/follow.cc
    migration/kept_settings.cc
    migration/leftovers.cc
    migration/link_risks.cc
    migration/lower_limits.cc
    migration/migration.cc
    migration/moved_counts.cc
    migration/old_cluster.cc
    migration/policy_ties.cc
    migration/steps/link_backlogs.cc
    migration/steps/proof.cc
    migration/steps/start.cc
    migration/steps/status.cc
    migration/stream_copy.cc
    migration/stream_here.cc
    migration/stream_move.cc
    migration/stream_record.cc
    migration/stream_there.cc
    migration/streams.cc
    migration/stored_state.cc
    migration/subscribers.cc
    connection/node.cc
    output.cc
    connection/port_probe.cc
    preview.cc
    rabbitmq_only.cc
    run.cc
    commands/standby_losses.cc
    status_json.cc
    status_text.cc
    table.cc
  UNOPTIMISED .*
  # These handle each message of a backup, a restore or a copied stream, or each row of a list.
  EXCEPT
    commands/backup.cc commands/backup_connection.cc call.cc columns.cc erlang_term.cc output.cc
    commands/connection_commands.cc commands/queue_commands.cc migration/blocking_clients.cc migration/stream_.*
  DEPS
    warren::admin_proto warren::message_admin_proto warren::preview_proto warren::standby_admin_proto
    warren::backup warren::backup_admin_proto warren::catalog warren::log_disk warren::stream_codec
    warren::amqp_client warren::base warren::base_encryption warren::base_terminal warren::net_http warren::net_http_client
    absl::status absl::statusor absl::strings absl::time Boost::json)
target_compile_definitions(warren_cli PRIVATE WARREN_VERSION="${PROJECT_VERSION}")

warren_program(NAME warrenctl SOURCES main.cc DEPS warren::cli)

# It answers to the names of RabbitMQ's programs, so that scripts need not be changed.
set(names rabbitmqctl rabbitmq-queues rabbitmq-streams rabbitmq-diagnostics rabbitmq-plugins rabbitmq-upgrade)
foreach(name IN LISTS names)
  add_custom_command(TARGET warrenctl POST_BUILD
    COMMAND "${CMAKE_COMMAND}" -E create_symlink warrenctl "$<TARGET_FILE_DIR:warrenctl>/${name}"
    VERBATIM)
endforeach()

warren_test(
  NAME cli_tests
  SOURCES columns_test.cc commands/doctor_test.cc line_test.cc manual_test.cc connection/node_test.cc output_test.cc run_test.cc
    status_json_test.cc
  DEPS warren::cli warren::test_support Boost::json)
