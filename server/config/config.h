// Config: the configuration of the server. Loaded and checked as a whole (load.h), and not changed
// afterwards. A reload creates a new Config.
//
// All defaults are defined here. The tables of keys (keys_*.cc) define the key, range and
// description of each field; docs/configuration.md is generated from them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "auth/http/settings.h"
#include "auth/ldap/settings.h"
#include "auth/oauth/settings.h"
#include "auth/settings.h"
#include "base/logging/logger.h"
#include "base/secret.h"
#include "net/client_tls.h"
#include "net/http/http_limits.h"
#include "net/http/websocket.h"
#include "net/network.h"
#include "net/settings.h"
#include "protocols/mqtt/config.h"
#include "protocols/stomp/config.h"
#include "protocols/stream/config.h"
#include "replication/transport/hello.h"
#include "replication/transport/tls_mode.h"

namespace warren::replication {
class PeerSecrets;
}

namespace warren::server {

struct NodeSettings {
  std::string name;               // Empty: the host's name.
  std::string prefix = "warren";  // Of the name for clients and operators, "warren@a".
  std::string cluster_name;       // Empty: the node's name.
  std::string data_dir = "/var/lib/warren";
  std::string user;     // The server continues as this user if root starts it. Empty: as root.
  uint32_t shards = 0;  // Number of event loops; 0: one per core.
  absl::Duration shutdown_timeout = absl::Seconds(30);
};

// The listeners of one protocol; see protocols.h.
struct ProtocolListeners {
  bool tcp_enabled = true;
  std::map<std::string, net::Endpoint>
      tcp;  // By name. If it is enabled but empty: "default" on the protocol's port.
  bool tls_enabled = true;
  std::map<std::string, net::Endpoint> tls;
  bool proxy_protocol = false;
};

struct ProtocolSettings {
  absl::Duration heartbeat = absl::Seconds(60);  // Proposed to clients; zero: disabled.
  uint32_t frame_bytes_max = 131'072;
  uint32_t initial_frame_bytes_max = 8192;
  uint16_t channels_per_connection_max = 2047;
  std::optional<uint32_t> consumers_per_channel_max;
  uint16_t sessions_per_connection_max = 64;
  uint32_t links_per_session_max = 256;
  uint64_t message_bytes_max = 16'777'216;
  // Interceptors. nullopt: disabled. Otherwise, whether they overwrite the publisher's values.
  std::optional<bool> sets_timestamp;
  std::optional<bool> sets_routing_node;
  std::string product;  // For the server properties. Empty: RabbitMQ's values.
  std::string version;
};

// Limits of the node. nullopt: no limit.
struct NodeLimits {
  std::optional<uint64_t> connections_max;
  std::optional<uint64_t> channels_max;
  std::optional<uint64_t> queues_max;
  std::optional<uint64_t> exchanges_max;
  std::optional<uint64_t> external_user_connections_max;
  std::optional<uint64_t> external_user_channels_max;
};

inline constexpr uint64_t kDefaultSegmentBytes = uint64_t{68} << 20;

struct ResourceSettings {
  double memory_relative = 0.6;              // Fraction of the available memory.
  std::optional<uint64_t> memory_absolute;   // Takes precedence over the fraction.
  std::optional<uint64_t> memory_available;  // Overrides the memory of the machine.
  absl::Duration monitor_interval = absl::Milliseconds(2500);
  std::optional<double>
      // Fraction of the available memory; takes precedence over the absolute value.
      disk_free_relative;
  uint64_t disk_free_absolute = 3 * kDefaultSegmentBytes;
};

struct NamedUser {
  base::Secret password;
  std::string vhost_pattern = ".*";
  std::string configure = ".*";
  std::string write = ".*";
  std::string read = ".*";
  std::vector<std::string> tags;
};

enum class PasswordCheck : uint8_t { kNone, kLength, kPattern };

struct AccessSettings {
  std::vector<std::string> mechanisms = {"PLAIN", "AMQPLAIN"};  // In order of preference.
  std::string anonymous_user = "guest";
  base::Secret anonymous_password{"guest"};

  // The user that is created on a node without users, with permissions in default_vhost.
  std::string default_user;  // Empty: none.
  base::Secret default_password;
  std::string default_vhost = "/";
  std::string default_configure = ".*";
  std::string default_write = ".*";
  std::string default_read = ".*";
  std::map<std::string, bool> default_tags = {{"administrator", true}};
  std::map<std::string, NamedUser> users;  // Additional users.

  bool loopback_enabled = true;
  // True: the user can connect from this machine only. No effect without loopback_enabled.
  std::map<std::string, bool> loopback_users = {{"guest", true}};
  std::string password_hashing = "sha256";
  PasswordCheck password_check = PasswordCheck::kNone;
  uint32_t password_bytes_min = 5;  // For kLength.
  std::string password_pattern;     // For kPattern.
};

struct VhostLimitSettings {
  std::string pattern = ".*";
  std::optional<int64_t> max_connections;
  std::optional<int64_t> max_queues;
  std::optional<int64_t> max_stored_bytes;
  std::optional<int64_t> max_definition_bytes;
  std::optional<int64_t> max_memory_bytes;
  std::optional<int64_t> max_message_rate;
  std::optional<int64_t> max_byte_rate;
  std::optional<int64_t> max_connection_rate;
  std::optional<int64_t> max_declaration_rate;
};
struct OperatorPolicySettings {
  std::string vhost_pattern = ".*";
  std::string queue_pattern = ".*";
  std::string apply_to = "queues";
  std::map<std::string, int64_t> definition;   // By the policy's key, for example "max-length".
  std::map<std::string, std::string> texts{};  // The keys with a text, for example "ha-mode".
  std::vector<std::string> mirror_nodes{};     // ha-params, unless it is a number.
};

struct DefinitionSettings {
  std::string load_file;  // A file, or a folder of files. Empty: none.
  bool skip_if_unchanged = false;
  std::map<std::string, VhostLimitSettings> vhost_limits;
  std::map<std::string, OperatorPolicySettings> operator_policies;
};

struct ShovelSettings {
  // Static shovels: by name, then by key, for example "src_uri". URIs may contain passwords.
  std::map<std::string, std::map<std::string, base::Secret>> by_name;
  // Of all links, also those of federation; see links::MemoryLimits.
  uint64_t link_bytes_max = uint64_t{16} << 20;
  uint64_t node_bytes_max = uint64_t{128} << 20;
  // See links::LinkAccess. Empty: the defaults.
  std::vector<std::string> file_folders;
  std::vector<net::Network> http_networks;
};

enum class QueueKind : uint8_t { kClassic, kQuorum, kStream };

struct QueueSettings {
  QueueKind default_kind = QueueKind::kClassic;
  std::optional<absl::Duration> consumer_timeout = absl::Minutes(30);
  absl::Duration consumer_disconnected_timeout = absl::Seconds(60);
  bool delivery_limit_counts_nacks = true;
  bool relaxes_redeclarations = false;
  // Whether a deprecated feature is permitted, by its name. Features not listed are permitted.
  std::map<std::string, bool> deprecated_permitted;
};

struct StorageSettings {
  uint64_t segment_bytes = kDefaultSegmentBytes;  // A quarter must hold the largest message.
  uint32_t segments_kept = 4;
  uint32_t segments_max = 64;
  uint64_t memory_bytes = uint64_t{32} << 20;
  uint64_t store_cache_bytes = uint64_t{8} << 20;
  uint64_t reserve_bytes = 2 * kDefaultSegmentBytes;
  absl::Duration batch_interval = absl::Milliseconds(2);
};

enum class LogFormat : uint8_t { kText, kJson };

// The lowest level that is written; kNone writes nothing.
enum class LevelMin : uint8_t { kDebug, kInfo, kWarning, kError, kNone };
constexpr bool IsAtLeast(base::LogLevel level, LevelMin min) {
  return static_cast<uint8_t>(level) >= static_cast<uint8_t>(min);
}

struct LogOutput {
  bool enabled = false;
  LevelMin level = LevelMin::kInfo;
  LogFormat format = LogFormat::kText;
};

enum class AuditOutput : uint8_t { kFile, kStdout, kStderr, kNone };

struct LogSettings {
  LogOutput console{.enabled = true};
  bool console_to_stdout = false;  // Otherwise to the standard error stream.
  LogOutput exchange;              // "amq.rabbitmq.log" in the default vhost.
  LogOutput file;
  std::string file_name = "warren.log";  // In `directory`, unless the path is absolute.
  std::string directory;                 // Empty: "log-files" in the data directory.
  std::string FilePath(const std::string& data_dir) const { return PathOf(file_name, data_dir); }
  std::string PathOf(const std::string& name, const std::string& data_dir) const {
    if (name.starts_with('/')) return name;
    return (directory.empty() ? data_dir + "/log-files" : directory) + "/" + name;
  }
  uint64_t rotation_bytes = uint64_t{64} << 20;  // 0: no rotation.
  uint32_t rotation_count = 5;
  // The lowest level per category (log_areas.h). "default" is the category of all other events.
  std::map<std::string, LevelMin> areas;

  // The audit log; see docs/audit.md.
  AuditOutput audit_output = AuditOutput::kFile;
  std::string audit_file_name = "audit.log";  // Like `file_name`.
  uint64_t audit_rotation_bytes = uint64_t{16} << 20;
  uint32_t audit_rotation_count = 5;
};

// The event exchange, "amq.rabbitmq.event".
struct EventSettings {
  bool enabled = true;
  std::string vhost = "/";
};

// Health checks and metrics.
struct HttpSettings {
  bool enabled = true;
  std::string address;           // Empty: all addresses.
  std::optional<uint16_t> port;  // nullopt: 15692, or none if there is a TLS port.
  std::string tls_address;
  std::optional<uint16_t> tls_port;  // nullopt: none.
  std::string metrics_path = "/metrics";
  bool per_object = false;  // metrics_path shows each object instead of sums.

  std::optional<net::Endpoint> PlainEndpoint() const {
    if (!enabled || (!port && tls_port)) return std::nullopt;
    return net::Endpoint{.address = address, .port = port.value_or(15692)};
  }
  std::optional<net::Endpoint> TlsEndpoint() const {
    if (!enabled || !tls_port) return std::nullopt;
    return net::Endpoint{.address = tls_address, .port = *tls_port};
  }
};

// Export of metrics to a statsd server.
struct StatsdSettings {
  std::string host;  // Empty: this machine, if an operator enables the plugin.
  uint16_t port = 8125;
  std::string prefix;  // Of all names. Empty: the node's name.
  absl::Duration interval = absl::Seconds(10);
  bool has_queues = false;  // Also exports the metrics of each queue.
};

// The management HTTP API.
struct ManagementSettings {
  bool enabled = true;
  std::string address;           // Empty: all addresses.
  std::optional<uint16_t> port;  // nullopt: 15672, or none if there is a TLS port.
  std::string tls_address;
  std::optional<uint16_t> tls_port;       // nullopt: none.
  bool listener_has_tls = false;          // management.listener.* means management.ssl.*.
  std::string path_prefix;                // Of all paths: "/rabbit", or empty.
  std::vector<std::string> cors_origins;  // Web sites that may call the API from a browser.
  std::optional<absl::Duration> cors_max_age;
  bool has_statistics = true;  // Rates and samples. There are always counters.
  absl::Duration statistics_interval = absl::Seconds(5);
  bool locks_operator_policies = false;  // They cannot be changed over HTTP.
  bool locks_replicas = false;           // The same for replicas of quorum queues.
  bool refuses_basic_auth = false;       // Only bearer tokens are accepted.

  std::optional<net::Endpoint> PlainEndpoint() const {
    if (!enabled || (!port && tls_port)) return std::nullopt;
    return net::Endpoint{.address = address, .port = port.value_or(15672)};
  }
  std::optional<net::Endpoint> TlsEndpoint() const {
    if (!enabled || !tls_port) return std::nullopt;
    return net::Endpoint{.address = tls_address, .port = *tls_port};
  }
};

// Access to the admin API: docs/warrenctl.md.
struct AdminSettings {
  std::optional<net::Endpoint> remote;  // nullopt: local access only.
  std::string ca_file;  // Clients with a certificate of this authority have full access.
  std::string certificate_file;
  std::string key_file;
};

struct StandbySettings {
  net::Endpoint listener = {.address = "", .port = 25682};
  std::string mark_dir;  // See StandbyMark.
  // The others apply only to a cluster that has never been paired.
  enum class Role : uint8_t { kNone, kActive, kStandby };
  Role first_role = Role::kNone;
  std::string secret_file;
  std::string peers;  // Separated by commas.
  std::string kept_user;
};

struct BackupSettings {
  std::optional<absl::Duration> age_max = absl::ZeroDuration();  // See operations::NodeFacts.
};

// How a node finds the other nodes of its cluster: server/cluster/seeds.h.
enum class Discovery : uint8_t { kListed, kOrdinals, kDns, kConsul, kEtcd };

struct ConsulSettings {
  bool uses_tls = false;
  std::string host = "localhost";
  uint16_t port = 8500;
  base::Secret token;
  net::ClientTls tls;
  std::string cluster_name = "default";
  std::string lock_prefix = "rabbitmq";
  bool includes_warnings = false;  // Nodes whose checks have the state "warning" are seeds.

  // The service that the node registers.
  std::string service = "rabbitmq";
  std::string id;                // Empty: "service:node".
  std::string address;           // Empty: the agent's address.
  bool has_own_address = false;  // The address is the host at which other nodes reach this one.
  uint16_t service_port = 5672;
  std::vector<std::string> tags;
  std::map<std::string, std::string> meta;
  absl::Duration ttl = absl::Seconds(30);
  std::optional<absl::Duration> deregister_after;
};

struct EtcdSettings {
  std::vector<std::string> endpoints;  // host:port. Empty: `host` and `port`.
  std::string host = "localhost";
  uint16_t port = 2379;
  std::string user;  // Empty: no authentication.
  base::Secret password;
  std::optional<net::ClientTls> tls;
  std::string cluster_name = "default";
  std::string key_prefix = "rabbitmq";
  absl::Duration ttl = absl::Seconds(61);
};

// For values that begin with "encrypted:". Empty texts: the defaults of base::ValueCipher.
struct DecoderSettings {
  base::Secret passphrase;
  std::string passphrase_file;
  std::string cipher;
  std::string hash;
  uint32_t iterations = 1;
};

// The cluster. Without a listener for other nodes, the node is not clustered.
struct ClusterSettings {
  net::Endpoint listener;
  bool IsEnabled() const { return listener.port != 0; }
  std::string address;  // For other nodes. Empty: the listener's address, or the node's name.
  Discovery discovery = Discovery::kListed;
  std::vector<std::string> seeds;  // host:port of the members that are asked for admission.
  uint32_t first_ordinal = 0;
  std::string dns_name;
  bool registers = true;  // In Consul or etcd.
  bool UsesRegistry() const {
    return discovery == Discovery::kConsul || discovery == Discovery::kEtcd;
  }
  uint32_t target_nodes = 1;  // A health check fails while fewer nodes are running.
  base::Secret secret;
  base::Secret accepted_secret;  // Other nodes may prove this one instead. Empty: none.
  // Replaces the two if the process reloads them; all copies share it. Use SecretsOf().
  std::shared_ptr<const replication::PeerSecrets> reloaded_secrets;
  std::string zone;
  std::string ca_file;  // Empty: no TLS.
  std::string certificate_file;
  std::string key_file;
  std::optional<replication::TlsMode> tls_mode;  // With a certificate, the default is kRequire.
  uint32_t protocol_max = replication::kProtocolMax;

  uint32_t timeout_factor = 1;                       // For the failure detector and the leases.
  absl::Duration replace_after = absl::Minutes(10);  // For replicas on unreachable nodes.
  bool balances_homes = false;                       // Place new leaders on the least busy node.

  std::string partition_handling = "pause_minority";
  std::vector<std::string> preferred_nodes;  // For pause_if_all_down.
  bool recovers_by_autoheal = false;
};

// Returns the defaults for a TLS server whose keys begin with `section`.
inline net::TlsSettings TlsSettingsOf(const char* section) {
  net::TlsSettings settings;
  settings.section = section;
  return settings;
}

struct Config {
  NodeSettings node;
  ClusterSettings cluster;
  ConsulSettings consul;
  EtcdSettings etcd;
  DecoderSettings decoder;
  ProtocolListeners listeners;
  net::SocketSettings sockets;
  net::TlsSettings tls;
  ProtocolSettings protocol;
  NodeLimits limits;
  ResourceSettings resources;
  AccessSettings access;
  auth::Settings backends;
  auth::http::Settings auth_http;
  auth::ldap::Settings ldap;
  auth::oauth::Settings oauth;
  DefinitionSettings definitions;
  ShovelSettings shovels;
  QueueSettings queues;
  StorageSettings storage;
  LogSettings log;
  EventSettings events;
  HttpSettings http;
  net::HttpLimits http_limits;
  net::TlsSettings http_tls = TlsSettingsOf("prometheus.ssl");
  StatsdSettings statsd;
  ManagementSettings management;
  // Dashboards open many connections. Requests to a queue without a majority time out after 30
  // seconds.
  net::HttpLimits management_limits{.connections_max = 512,
                                    .body_bytes_max = 20'000'000,
                                    .request_timeout = absl::Seconds(60),
                                    .reply_timeout = absl::Seconds(60)};
  net::TlsSettings management_tls = TlsSettingsOf("management.ssl");
  AdminSettings admin;
  StandbySettings standby;
  BackupSettings backup;
  std::set<std::string> plugins;  // Enabled, unless an operator has disabled them.
  net::WebSocketSettings web_amqp = {.sends_binary = true};
  ProtocolListeners web_amqp_listeners;
  net::TlsSettings web_amqp_tls = TlsSettingsOf("web_amqp.ssl");
  broker::mqtt::Config mqtt;
  ProtocolListeners mqtt_listeners;
  net::WebSocketSettings web_mqtt = {.sends_binary = true};
  ProtocolListeners web_mqtt_listeners;
  net::TlsSettings web_mqtt_tls = TlsSettingsOf("web_mqtt.ssl");
  broker::stomp::Config stomp;
  ProtocolListeners stomp_listeners;
  net::WebSocketSettings web_stomp;
  ProtocolListeners web_stomp_listeners;
  net::TlsSettings web_stomp_tls = TlsSettingsOf("web_stomp.ssl");
  broker::stream_protocol::Config stream;
  ProtocolListeners stream_listeners;
};

}  // namespace warren::server
