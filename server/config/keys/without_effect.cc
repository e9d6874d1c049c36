// Keys of RabbitMQ, and of earlier versions of Warren, that have no effect, with the reasons.
#include "server/config/key.h"

namespace warren::server {
namespace {

constexpr char kErlang[] = "it configures the Erlang runtime";
constexpr char kCluster[] = "Warren's clusters do not need this setting";
constexpr char kLockNeverExpires[] = "a new node waits for its cluster without a limit";
constexpr char kMirrors[] = "mirrors are copied at the speed of the network and the disks";
constexpr char kOurStorage[] = "storage is configured by warren.storage.*";
constexpr char kPlugin[] = "the plugin is not supported";
constexpr char kManagement[] = "the management API does not have this setting yet";
constexpr char kOnlyClientsRevoked[] =
    "revocation lists are checked only for clients' certificates";
constexpr char kManagedTls[] = "OpenSSL's defaults are used";

// Adds RabbitMQ's keys for TLS clients that AddTlsClientKeys() does not have.
std::vector<KeyWithoutEffect> WithTlsClientKeys(std::vector<KeyWithoutEffect> keys) {
  const std::vector<KeyWithoutEffect> of_client = {
      {"crl_check", kOnlyClientsRevoked, {"false"}},
      {"psk_identity", "pre-shared keys are not supported", {"none"}},
      {"key.**", "use keyfile", {"none"}},
      {"cert", "use certfile", {"none"}},
      {"cacerts.**", "use cacertfile", {"none"}},
      {"hostname_verification", "the host name is always verified, also with wildcards", {}},
      {"sni", "the server's host name is always used", {}},
      {"fail_if_no_peer_cert", "a server always needs a certificate", {}}};
  std::vector<KeyWithoutEffect> added;
  for (const Key& key : AllKeys()) {
    if (!key.pattern.ends_with(".verify") || key.default_text != "verify_peer") continue;
    const std::string prefix = key.pattern.substr(0, key.pattern.rfind('.') + 1);
    for (const KeyWithoutEffect& each : of_client) {
      added.push_back({prefix + each.pattern, each.why, each.harmless});
    }
    for (const char* const name :
         {"depth", "ciphers.$n", "dh", "dhfile", "reuse_sessions", "secure_renegotiate",
          "client_renegotiation", "honor_cipher_order", "honor_ecc_order", "log_alert"}) {
      added.push_back({prefix + name, "the defaults of the TLS library are used", {}});
    }
  }
  keys.insert(keys.begin(), added.begin(), added.end());  // Before patterns with "**".
  return keys;
}

}  // namespace

// One table. NOLINTNEXTLINE(readability-function-size)
const std::vector<KeyWithoutEffect>& AllKeysWithoutEffect() {
  static const auto* const keys = new std::vector<KeyWithoutEffect>(WithTlsClientKeys({
      // Listeners and sockets.
      {"num_acceptors.**", "each event loop accepts connections", {}},
      {"socket_writer.gc_threshold", kErlang, {}},
      {"reverse_dns_lookups", "client host names are not resolved", {"false"}},
      {"ranch_connection_max", "use max_connections", {}},
      {"tcp_listen_options.exit_on_close", kErlang, {}},
      {"tcp_listen_options.buffer", kErlang, {}},
      {"tcp_listen_options.send_timeout", "heartbeats detect clients that do not read", {}},

      // TLS. Settings that would make connections weaker than requested prevent the start.
      {"ssl_options.client_renegotiation", "renegotiation is never allowed", {}},
      {"ssl_options.secure_renegotiate", "renegotiation is never allowed", {}},
      {"ssl_options.reuse_sessions", kManagedTls, {}},
      {"ssl_options.honor_ecc_order", kManagedTls, {}},
      {"ssl_options.dhfile", kManagedTls, {}},
      {"ssl_options.dh", kManagedTls, {}},
      {"ssl_options.log_alert", kManagedTls, {}},
      {"ssl_options.log_level", "use log.connection.level", {}},
      {"ssl_options.bypass_pem_cache", "certificates are reloaded on SIGHUP", {}},
      {"ssl_allow_poodle_attack", "TLS 1.2 is the oldest version", {"false"}},
      {"ssl_options.psk_identity", "pre-shared keys are not supported", {"none"}},
      {"ssl_options.key.**", "use ssl_options.keyfile", {"none"}},
      {"ssl_options.cert", "use ssl_options.certfile", {"none"}},
      {"ssl_options.cacerts.**", "use ssl_options.cacertfile", {"none"}},

      // Users.
      {"auth_cache.cache_module", "there is only one kind of cache", {}},
      {"auth_http.authorization_failure_disclosure", "clients never see the server's reason", {}},

      // Definitions.
      {"definitions.import_backend",
       "definitions are imported from files",
       {"local_filesystem", "rabbit_definitions_import_local_filesystem"}},
      {"definitions.https.**", "definitions are imported from files", {"none"}},
      {"definitions.tls.**", "definitions are imported from files", {}},
      {"definitions.hashing.algorithm", "SHA-256 is always used", {}},

      // Resources.
      {"vm_memory_high_watermark_paging_ratio", "messages are always written to disk", {}},
      {"vm_memory_calculation_strategy", "the resident memory of the process is used", {}},

      // Cluster.
      {"cluster_formation.$backend.lock_timeout", kLockNeverExpires, {}},
      {"cluster_formation.$backend.lock_wait_time", kLockNeverExpires, {}},
      {"cluster_formation.consul.svc_addr_nic", "use svc_addr or svc_addr_auto", {}},
      {"cluster_formation.consul.svc_addr_use_nodename", "use svc_addr or svc_addr_auto", {}},
      {"cluster_formation.consul.use_longname", "nodes register warren.cluster.address", {}},
      {"cluster_formation.consul.domain_suffix", "nodes register warren.cluster.address", {}},
      {"cluster_formation.proxy.**", "Consul and etcd are reached without a proxy", {}},
      {"cluster_formation.node_cleanup.**", "only forget_cluster_node removes members", {}},
      {"cluster_formation.**", kCluster, {}},
      {"cluster_keepalive_interval", kCluster, {}},
      {"cluster_tags.**", "clusters have no tags", {}},
      {"node_tags.**", "nodes have no tags", {}},
      {"net_ticktime", "use warren.cluster.timeout_factor", {}},
      {"distribution.**", kCluster, {}},
      {"prevent_startup_if_node_was_reset",
       "a node without data joins its cluster as a new node",
       {}},
      {"metadata_store.**", "there is one metadata store, a Raft group", {}},
      {"delegate_count", kErlang, {}},
      {"mirroring_sync_batch_size", kMirrors, {}},
      {"mirroring_sync_max_throughput", kMirrors, {}},
      {"mnesia_table_loading_retry_timeout",
       "a node waits for the other nodes without a time limit",
       {}},
      {"mnesia_table_loading_retry_limit",
       "a node waits for the other nodes without a time limit",
       {}},

      // Queues.
      {"classic_queue.default_version", "there is only one version", {}},
      {"queue_types.stream.enabled", "streams cannot be disabled", {"true"}},
      {"queue_types.classic.enabled", "classic queues cannot be disabled", {"true"}},
      {"queue_types.quorum.enabled", "quorum queues cannot be disabled", {"true"}},
      {"exchange_types.local_random.enabled", "x-local-random cannot be disabled", {"true"}},
      {"vhost_max", "the number of virtual hosts is not limited", {}},
      {"queue_index_embed_msgs_below", kOurStorage, {}},
      {"msg_store_file_size_limit", kOurStorage, {}},
      {"message_store_shutdown_timeout", kOurStorage, {}},
      {"vhost_restart_strategy", "virtual hosts are not separate processes", {}},
      {"quorum_queue.initial_cluster_size",
       "use the queue argument x-quorum-initial-group-size",
       {}},
      {"quorum_queue.member_placement_tag", "use warren.cluster.zone", {}},
      {"quorum_queue.continuous_membership_reconciliation.**",
       "missing replicas are always added",
       {}},
      {"quorum_queue.commands_soft_limit", "flow control counts bytes", {}},
      {"quorum_queue.compute_checksums", "checksums are always computed", {}},
      {"quorum_queue.wal_compute_checksums", "checksums are always computed", {}},
      {"quorum_queue.segment_compute_checksums", "checksums are always computed", {}},
      {"quorum_queue.compress_mem_tables", kOurStorage, {}},
      {"quorum_queue.wal_max_size_bytes", kOurStorage, {}},
      {"quorum_queue.wal_max_entries", kOurStorage, {}},
      {"quorum_queue.wal_max_batch_size", kOurStorage, {}},
      {"quorum_queue.segment_max_entries", kOurStorage, {}},
      {"quorum_queue.segment_max_size_bytes", kOurStorage, {}},
      {"quorum_queue.max_append_entries_rpc_batch_size", kCluster, {}},
      {"quorum_queue.snapshot_chunk_size", kCluster, {}},
      {"raft.**", kOurStorage, {}},
      {"stream.tcp_listen_options.**", "tcp_listen_options apply to all protocols", {}},
      {"stream.num_acceptors.**", "each event loop accepts connections", {}},
      {"stream.max_connections", "connection_max applies to all protocols together", {"infinity"}},
      {"stream.ssl_cert_login", "auth_mechanisms decides whether EXTERNAL is offered", {}},
      {"stream.**", "streams have no such setting", {}},
      {"message_interceptors.**", "the interceptor is not supported", {}},
      {"channel_interceptor.**", "interceptors are not supported", {}},
      {"runtime_parameters.limits.**", "the number of parameters is not limited", {}},

      // Logs.
      {"log.console.use_colors", "colours are not supported", {}},
      {"log.console.color_esc_seqs.**", "colours are not supported", {}},
      {"log.console.formatter.**", "the line format is fixed", {}},
      {"log.file.formatter.**", "the line format is fixed", {}},
      {"log.file.rotation.date", "files are rotated by size only", {}},
      {"log.file.rotation.compress", "old log files are not compressed", {}},
      {"log.exchange.formatter.**", "the line format is fixed", {}},
      {"log.syslog", "use the console or a file", {}},
      {"log.syslog.**", "use the console or a file", {}},
      {"log.journald", "systemd's journal collects the console output", {}},
      {"log.journald.**", "systemd's journal collects the console output", {}},
      {"log.$area.file", "categories have no separate log files", {}},
      {"log.$area.rotation.$what", "categories have no separate log files", {}},
      {"log.federation.level", "the category does not exist", {}},
      {"log.mirroring.level", "mirrored queues have no log of their own", {}},
      {"log.upgrade.level", "the category does not exist", {}},
      {"log.prelaunch.level", "the category does not exist", {}},
      {"log.summarize_process_state", kErlang, {}},
      {"log.error_logger_format_depth", kErlang, {}},

      // HTTP.
      {"management.listener.ssl_opts.**", "management.listener.ssl is not true", {}},
      {"management.**", kManagement, {}},
      {"management_agent.**", kManagement, {}},
      {"http_dispatch.**", kManagement, {}},
      {"collect_statistics", "all statistics are collected, which costs little", {}},
      {"prometheus.filter_aggregated_queue_metrics_pattern", "all queues are always included", {}},
      {"prometheus.authentication.enabled", "metrics are served without authentication", {"false"}},
      {"prometheus.tcp.listener", "use prometheus.tcp.port and prometheus.tcp.ip", {}},
      {"prometheus.tcp.compress", "responses are not compressed", {}},
      {"prometheus.tcp.inactivity_timeout", "use prometheus.tcp.idle_timeout", {}},
      {"prometheus.tcp.shutdown_timeout", "the HTTP listener stops with the node", {}},
      {"prometheus.tcp.max_keepalive", "the number of requests per connection is not limited", {}},
      {"prometheus.ssl.**", "the limits in prometheus.tcp.* also apply to this listener", {}},

      // Plugins and the runtime.
      {"erlang.**", kErlang, {}},
      {"hipe_compile", kErlang, {}},
      {"background_gc_enabled", kErlang, {}},
      {"background_gc_target_interval", kErlang, {}},
      {"default_worker_pool_size", kErlang, {}},
      {"sysmon_handler.**", kErlang, {}},
      {"channel_operation_timeout", "operations have fixed time limits", {}},
      {"credit_flow_default_credit.**", "flow control counts bytes", {}},
      {"motd_file", "there is no startup banner", {}},
      {"shovel.**", "use runtime parameters or warren.shovel.*", {}},
      {"federation.**", "federation is configured by runtime parameters and policies", {}},
      {"event_exchange.protocol", "events are always AMQP 0-9-1 messages", {"amqp_0_9_1"}},
      {"tracing.dir", "trace files are in the directory traces of the data directory", {}},
      {"tracing.username", "a trace has the permissions of the user who starts it", {}},
      {"tracing.password", "a trace has the permissions of the user who starts it", {}},
      {"warren.consumer_read_ahead", "nodes no longer read ahead; raise the prefetch count", {}},
      {"aws.**", kPlugin, {}},
      {"trust_store.**", kPlugin, {"none"}},
      {"mqtt.tcp_listen_options.**", "tcp_listen_options apply to all protocols", {}},
      {"mqtt.num_acceptors.**", "each event loop accepts connections", {}},
      {"mqtt.login_timeout", "handshake_timeout applies to all protocols", {}},
      {"mqtt.max_connections", "connection_max applies to all protocols together", {"infinity"}},
      {"mqtt.mailbox_soft_limit", "the limit is in bytes: warren.mqtt.qos0_backlog_max", {}},
      {"mqtt.retained_message_store",
       "retained messages are always replicated and on disk",
       {"rabbit_mqtt_retained_msg_store_dets"}},
      {"mqtt.retained_message_store_dets_sync_interval",
       "PUBACK waits until a retained message is on disk",
       {}},
      {"mqtt.sparkplug",
       "topics keep their dots for MQTT clients; routing keys have no ___",
       {"false"}},
      {"mqtt.message_interceptors.**", "messages get no annotation with the client id", {"false"}},
      {"stomp.tcp_listen_options.**", "tcp_listen_options apply to all protocols", {}},
      {"stomp.num_acceptors.**", "each event loop accepts connections", {}},
      {"stomp.login_timeout", "handshake_timeout applies to all protocols", {}},
      {"stomp.max_connections", "connection_max applies to all protocols together", {"infinity"}},
      {"web_amqp.**", "the WebSocket server has no such setting", {}},
      {"web_mqtt.**", "the WebSocket server has no such setting", {}},
      {"web_stomp.use_http_auth", "clients log in with the CONNECT frame", {"false"}},
      {"web_stomp.**", "the WebSocket server has no such setting", {}},
      {"web_dispatch.**", kPlugin, {}},
      {"amqp_client.ssl_options.crl_check", kOnlyClientsRevoked, {"false"}},
      {"amqp_client.**", "shovels and federation take their TLS settings from their URIs", {}},
      {"amqp10_client.**", "shovels cannot use AMQP 1.0", {}},
      {"amqp1_0.**", "AMQP 1.0 needs no plugin, as in RabbitMQ 4", {}},
  }));
  return *keys;
}

}  // namespace warren::server
