warren_add_folders(config discovery logging)

# The folders of a running node. They are one library, because all of them include most headers of the
# broker, and the sources of a library share the time to read them.
warren_library(
  NAME server
  COLD
  SOURCES
    admin/admin_port.cc
    admin/admin_server.cc
    admin/services/backup_admin.cc
    admin/certificates.cc
    admin/services/connection_admin.cc
    admin/services/control_admin.cc
    admin/services/definitions_admin.cc
    admin/admin_context.cc
    admin/call_audit.cc
    admin/services/federation_admin.cc
    admin/json.cc
    admin/link_control.cc
    admin/services/membership_admin.cc
    admin/services/message_admin.cc
    admin/services/mqtt_admin.cc
    admin/services/node_admin.cc
    admin/services/parameter_admin.cc
    admin/services/permission_admin.cc
    admin/plugin_switches.cc
    admin/services/policy_admin.cc
    admin/services/preview_admin.cc
    admin/private_socket.cc
    admin/services/queue_admin.cc
    admin/services/recovery_admin.cc
    admin/services/replica_admin.cc
    admin/services/report_admin.cc
    admin/services/routing_admin.cc
    admin/services/shovel_admin.cc
    admin/services/standby_admin.cc
    admin/services/stream_admin.cc
    admin/services/user_admin.cc
    admin/services/vhost_admin.cc
    admin/services/waiting_admin.cc
    management/management_server.cc
    node/client_gate.cc
    node/client_ports.cc
    node/data_directory.cc
    node/directory_origin.cc
    node/link_events.cc
    node/loop_heartbeats.cc
    node/node_host.cc
    node/planted_bug.cc
    node/preflight.cc
    node/server.cc
    node/server_formation.cc
    node/server_metrics.cc
    node/server_services.cc
    node/translate.cc
    cluster/peer_admin_clients.cc
    cluster/partition_controller.cc
    cluster/formation.cc
    cluster/pending_reset.cc
    cluster/join_client.cc
    cluster/join_service.cc
    cluster/partition_log.cc
    cluster/peer_call.cc
    cluster/peer_call_service.cc
    cluster/peers_file.cc
    cluster/recovery_files.cc
    cluster/relay_service.cc
    cluster/seeds.cc
    cluster/background_calls.cc
    cluster/new_node.cc
    cluster/seed_watch.cc
    monitoring/diagnosis_metrics.cc
    monitoring/latency_metrics.cc
    monitoring/link_metrics.cc
    monitoring/metrics_text.cc
    monitoring/monitoring_server.cc
    monitoring/node_metrics.cc
    monitoring/object_metrics.cc
    monitoring/balance_metrics.cc
    monitoring/quota_metrics.cc
    monitoring/standby_metrics.cc
    monitoring/statsd_exporter.cc
    monitoring/statsd_lines.cc
    monitoring/stream_metrics.cc
    standby/site_credentials.cc
    standby/site_service.cc
    standby/standby_mark.cc
    standby/stream_link.cc
  UNOPTIMISED
    admin/.* node/d.* node/preflight.cc node/translate.cc cluster/formation.cc cluster/join_.*
    cluster/new_node.cc cluster/peers_file.cc cluster/pending_reset.cc cluster/recovery_files.cc cluster/seed.*
  # These handle each message of a backup or a restore, or each row of a list.
  EXCEPT
    admin/admin_context.cc admin/json.cc
    "admin/services/(backup|connection|message|queue|replica|report|routing|stream)_admin.cc"
  DEPS
    warren::admin_proto warren::auth warren::broker warren::catalog warren::definitions warren::federation
    warren::formation
    warren::links warren::log warren::management warren::net warren::net_http warren::operations warren::parameters
    warren::partitions warren::peer_call_proto warren::placement warren::replication
    warren::server_config warren::server_discovery warren::server_logging warren::shovel warren::site_proto
    warren::transport_grpc
    warren::ui
    OpenSSL::Crypto PkgConfig::LIBRE2 absl::flat_hash_map absl::function_ref absl::status
    absl::statusor absl::strings absl::synchronization absl::time fmt::fmt)

warren_add_folders(admin cluster monitoring node)  # Their tests.

warren_library(
  NAME server_command_line
  COLD
  SOURCES command_line.cc crash_report.cc file_watch.cc process.cc service_notifier.cc
  UNOPTIMISED .*
  DEPS warren::base absl::status absl::strings absl::symbolize absl::synchronization absl::time CLI11::CLI11
    gRPC::grpc++)

warren_test(
  NAME server_command_line_tests
  SOURCES command_line_test.cc crash_report_test.cc file_watch_test.cc process_test.cc service_notifier_test.cc
  DEPS warren::server_command_line)

if(WARREN_PLANTED_BUGS)
  target_link_libraries(warren_server PRIVATE warren::late_backend)
endif()

warren_program(
  NAME warrend
  SOURCES grpc_reads.cc grpc_wakeups.cc main.cc
  DEPS
    warren::base_terminal warren::server warren::server_command_line warren::server_config
    warren::server_logging warren::transport_grpc)
target_compile_definitions(warrend PRIVATE WARREN_VERSION="${PROJECT_VERSION}")

# The commands of containers often end with "&& rabbitmq-server".
add_custom_command(TARGET warrend POST_BUILD
  COMMAND "${CMAKE_COMMAND}" -E create_symlink warrend "$<TARGET_FILE_DIR:warrend>/rabbitmq-server"
  VERBATIM)
