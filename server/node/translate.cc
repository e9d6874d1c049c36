#include "server/node/translate.h"

#include <openssl/sha.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/process/control_group.h"
#include "base/status_macros.h"
#include "broker/settings/config.h"
#include "cluster/catalog/pattern.h"
#include "cluster/parameters/configured_shovel.h"
#include "replication/node.h"
#include "server/cluster/seeds.h"
#include "shovel/shovels.h"

namespace warren::server {
namespace {

queue::Span SpanOf(absl::Duration duration) {
  return static_cast<queue::Span>(absl::ToInt64Microseconds(duration));
}

// A container on a large machine may use a small part of it: more loops than cores would wait for
// each other.
uint32_t CoresThereAre() {
  const double cores = std::max(1U, std::thread::hardware_concurrency());
  const double limit = std::ceil(base::CpuLimit().value_or(cores));
  return static_cast<uint32_t>(std::clamp(limit, 1.0, cores));
}

// In a pod of a stateful set, "rabbit-0" is known to this pod alone. Other pods know it by its full
// name, "rabbit-0.nodes.default.svc.cluster.local", which Kubernetes writes into /etc/hosts.
void SetAddressOfPod(const std::string& host, ClusterSettings* cluster) {
  const bool is_set = !cluster->address.empty() || !cluster->listener.address.empty();
  if (cluster->discovery != Discovery::kOrdinals || !cluster->IsEnabled() || is_set) return;
  cluster->address = absl::StrCat(FullHostName(host), ":", cluster->listener.port);
}

absl::StatusOr<broker::NamePattern> PatternOf(const std::string& key, const std::string& pattern) {
  auto compiled = cluster::Pattern::Compile(pattern);
  if (compiled.ok()) return compiled;
  return absl::InvalidArgumentError(
      absl::StrCat(key, ": '", pattern, "': ", compiled.status().message()));
}

absl::StatusOr<cluster::PasswordRule> PasswordRuleOf(const AccessSettings& access) {
  cluster::PasswordRule rule;
  if (access.password_check == PasswordCheck::kLength) rule.bytes_min = access.password_bytes_min;
  if (access.password_check != PasswordCheck::kPattern) return rule;
  WARREN_ASSIGN_OR_RETURN(rule.pattern,
                          PatternOf("credential_validator.regexp", access.password_pattern));
  return rule;
}

void AddDefaultUser(const AccessSettings& access, broker::BrokerConfig* config) {
  config->first_vhost = access.default_vhost;
  if (access.default_user.empty()) return;
  broker::FirstUser user;
  user.name = access.default_user;
  user.password = access.default_password;
  user.vhost = access.default_vhost;
  user.configure = access.default_configure;
  user.write = access.default_write;
  user.read = access.default_read;
  for (const auto& [tag, has] : access.default_tags) {
    if (has) user.tags.push_back(tag);
  }
  config->first_users.push_back(std::move(user));
}

cluster::VhostLimits LimitsOf(const VhostLimitSettings& settings) {
  return {.max_connections = settings.max_connections,
          .max_queues = settings.max_queues,
          .max_stored_bytes = settings.max_stored_bytes,
          .max_definition_bytes = settings.max_definition_bytes,
          .max_memory_bytes = settings.max_memory_bytes,
          .max_message_rate = settings.max_message_rate,
          .max_byte_rate = settings.max_byte_rate,
          .max_connection_rate = settings.max_connection_rate,
          .max_declaration_rate = settings.max_declaration_rate};
}

absl::StatusOr<broker::VhostDefaults> VhostDefaultsOf(const Config& config) {
  broker::VhostDefaults defaults;
  for (const auto& [id, settings] : config.definitions.vhost_limits) {
    WARREN_ASSIGN_OR_RETURN(
        auto vhosts,
        PatternOf(absl::StrCat("default_limits.vhosts.", id, ".pattern"), settings.pattern));
    defaults.limits.push_back({.vhosts = std::move(vhosts), .limits = LimitsOf(settings)});
  }
  for (const auto& [id, settings] : config.definitions.operator_policies) {
    WARREN_ASSIGN_OR_RETURN(
        auto vhosts, PatternOf(absl::StrCat("default_policies.operator.", id, ".vhost_pattern"),
                               settings.vhost_pattern));
    cluster::Policy policy;
    policy.name = id;
    policy.pattern = settings.queue_pattern;
    policy.apply_to = *cluster::FindApplyTo(settings.apply_to);
    for (const auto& [name, value] : settings.definition) policy.definition.Set(name, value);
    for (const auto& [name, text] : settings.texts) policy.definition.Set(name, text);
    if (const auto& nodes = settings.mirror_nodes; !nodes.empty())
      policy.definition.Set("ha-params", amqp::Array(nodes.begin(), nodes.end()));
    defaults.operator_policies.push_back(
        {.vhosts = std::move(vhosts), .policy = std::move(policy)});
  }
  for (const auto& [name, settings] : config.access.users) {
    WARREN_ASSIGN_OR_RETURN(
        auto vhosts,
        PatternOf(absl::StrCat("default_users.", name, ".vhost_pattern"), settings.vhost_pattern));
    defaults.users.push_back({.vhosts = std::move(vhosts),
                              .user = {.name = name,
                                       .password = settings.password,
                                       .tags = settings.tags,
                                       .configure = settings.configure,
                                       .write = settings.write,
                                       .read = settings.read}});
  }
  return defaults;
}

absl::Status AddDefinitionFile(const std::filesystem::path& path, broker::BrokerConfig* config) {
  constexpr uintmax_t kBytesMax = uintmax_t{64} << 20;
  std::error_code error;
  const uintmax_t bytes = std::filesystem::file_size(path, error);
  const auto refused = [&path](const std::string& why) {
    return absl::InvalidArgumentError(
        absl::StrCat("load_definitions: '", path.string(), "': ", why));
  };
  if (error) return refused(error.message());
  if (bytes > kBytesMax) return refused("is larger than 64 MiB");
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  if (!file.good() && !file.eof()) return refused("cannot be read");
  config->definitions.push_back({.source = path.string(), .json = text.str()});
  return absl::OkStatus();
}

absl::Status AddDefinitions(const std::string& file, broker::BrokerConfig* config) {
  if (file.empty()) return absl::OkStatus();
  std::error_code error;
  if (!std::filesystem::is_directory(file, error)) return AddDefinitionFile(file, config);
  std::vector<std::filesystem::path> paths;
  for (std::filesystem::directory_iterator each(file, error), end; !error && each != end;
       each.increment(error)) {
    if (each->path().extension() == ".json") paths.push_back(each->path());
  }
  std::sort(paths.begin(), paths.end());
  for (const auto& path : paths) WARREN_RETURN_IF_ERROR(AddDefinitionFile(path, config));
  return absl::OkStatus();
}

// Returns the SHA-256 hash of all files, each preceded by its length, so that different divisions
// have different hashes.
std::string DigestOf(const std::vector<broker::BrokerConfig::Definitions>& definitions) {
  std::string all;
  for (const auto& each : definitions) absl::StrAppend(&all, each.json.size(), ":", each.json);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest = {};
  SHA256(reinterpret_cast<const unsigned char*>(all.data()), all.size(), digest.data());
  return absl::BytesToHexString({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

bool Permits(const QueueSettings& queues, const std::string& feature) {
  const auto found = queues.deprecated_permitted.find(feature);
  return found == queues.deprecated_permitted.end() || found->second;
}

void SetLimits(const Config& config, broker::BrokerConfig* to) {
  to->clients.heartbeat = config.protocol.heartbeat;
  to->clients.frame_bytes_max = config.protocol.frame_bytes_max;
  to->clients.first_frame_bytes_max = config.protocol.initial_frame_bytes_max;
  to->clients.channels_max = config.protocol.channels_per_connection_max;
  to->clients.sessions_max = config.protocol.sessions_per_connection_max;
  to->clients.links_per_session_max = config.protocol.links_per_session_max;
  to->clients.consumers_per_channel_max = config.protocol.consumers_per_channel_max;
  to->clients.super_stream_partitions_max = config.stream.partitions_max;
  to->clients.retained_messages_max = config.mqtt.retained_messages_max;
  to->clients.retained_bytes_max = config.mqtt.retained_bytes_max;
  to->clients.message_bytes_max = config.protocol.message_bytes_max;
  to->handles.session.batch_interval = config.storage.batch_interval;
  to->limits.connections_max = config.limits.connections_max;
  to->limits.channels_max = config.limits.channels_max;
  to->limits.external_users.max_connections = config.limits.external_user_connections_max;
  to->limits.external_users.max_channels = config.limits.external_user_channels_max;
  to->alarms.memory_relative = config.resources.memory_relative;
  to->alarms.memory_absolute = config.resources.memory_absolute;
  to->alarms.memory_available = config.resources.memory_available;
  to->alarms.disk_free_absolute = config.resources.disk_free_absolute;
  to->alarms.disk_free_relative = config.resources.disk_free_relative;
  to->alarms.interval = config.resources.monitor_interval;
  to->settings.consumer_timeout = std::nullopt;
  if (config.queues.consumer_timeout.has_value()) {
    to->settings.consumer_timeout = SpanOf(*config.queues.consumer_timeout);
  }
  to->settings.consumer_disconnected_timeout = SpanOf(config.queues.consumer_disconnected_timeout);
  to->settings.queues_max = config.limits.queues_max;
  to->settings.exchanges_max = config.limits.exchanges_max;
}

}  // namespace

std::string FullNodeName(const Config& config) {
  return absl::StrCat(config.node.prefix, "@", config.node.name);
}

Config Completed(Config config) {
  if (config.node.name.empty()) {
    std::array<char, 256> name = {};
    gethostname(name.data(), name.size() - 1);
    config.node.name = name[0] == '\0' ? "localhost" : name.data();
  }
  if (config.node.cluster_name.empty()) config.node.cluster_name = FullNodeName(config);
  if (config.node.shards == 0) config.node.shards = CoresThereAre();
  SetAddressOfPod(config.node.name, &config.cluster);
  return config;
}

absl::StatusOr<broker::BrokerConfig> BrokerConfigOf(const Config& config,
                                                    const std::string& version) {
  broker::BrokerConfig to;
  to.product = config.protocol.product;
  to.version = config.protocol.version;
  to.platform = absl::StrCat("Warren ", version);
  to.cluster_name = config.node.cluster_name;
  to.node_name = FullNodeName(config);
  to.has_common_node_name = config.cluster.discovery == Discovery::kOrdinals;
  if (config.events.enabled) to.own_exchanges.event_vhost = config.events.vhost;
  if (config.log.exchange.enabled) to.own_exchanges.log_vhost = config.access.default_vhost;
  SetLimits(config, &to);
  to.clients.mechanisms = config.access.mechanisms;
  to.clients.anonymous_user = config.access.anonymous_user;
  to.clients.anonymous_password = config.access.anonymous_password;
  to.loopback_users.clear();
  for (const auto& [user, is_limited] : config.access.loopback_users) {
    if (is_limited) to.loopback_users.push_back(user);
  }
  to.password_hashing = config.access.password_hashing == "sha512"
                            ? cluster::HashAlgorithm::kSha512
                            : cluster::HashAlgorithm::kSha256;
  WARREN_ASSIGN_OR_RETURN(to.password_rule, PasswordRuleOf(config.access));
  if (config.queues.default_kind == QueueKind::kQuorum)
    to.clients.default_queue_type = cluster::QueueType::kQuorum;
  if (config.queues.default_kind == QueueKind::kStream)
    to.clients.default_queue_type = cluster::QueueType::kStream;
  to.clients.interceptors = {.timestamp = config.protocol.sets_timestamp,
                             .routing_node = config.protocol.sets_routing_node,
                             .node_name = to.node_name};
  to.clients.relaxes_redeclarations = config.queues.relaxes_redeclarations;
  to.clients.permits_global_qos = Permits(config.queues, "global_qos");
  to.clients.default_vhost = config.access.default_vhost;
  to.clients.permits_addresses_v1 = Permits(config.queues, "amqp_address_v1");
  to.clients.permits_transient_queues = Permits(config.queues, "transient_nonexcl_queues");
  to.clients.delivery_limit_counts_nacks = config.queues.delivery_limit_counts_nacks;
  AddDefaultUser(config.access, &to);
  WARREN_ASSIGN_OR_RETURN(to.vhost_defaults, VhostDefaultsOf(config));
  WARREN_RETURN_IF_ERROR(AddDefinitions(config.definitions.load_file, &to));
  if (config.definitions.skip_if_unchanged) to.definitions_digest = DigestOf(to.definitions);
  return to;
}

absl::StatusOr<std::vector<shovel::StaticShovel>> ShovelsOf(const Config& config) {
  std::vector<shovel::StaticShovel> shovels;
  for (const auto& [name, settings] : config.shovels.by_name) {
    absl::StatusOr<cluster::ShovelKeys> keys = cluster::ReadConfiguredShovel(name, settings);
    if (!keys.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("warren.shovel.", name, ": ", keys.status().message()));
    }
    shovels.push_back({.name = name, .keys = *std::move(keys)});
  }
  return shovels;
}

replication::NodeConfig NodeConfigOf(const Config& config) {
  replication::NodeConfig to;
  // A round must begin well before Raft repeats its entries.
  to.host.round_interval = std::min(config.storage.batch_interval, absl::Milliseconds(5));
  to.is_id_new = true;  // Formation draws a new id for each empty directory.
  to.directory = config.node.data_dir;
  to.cluster = "warren";
  to.name = config.node.name;
  to.shards = static_cast<replication::ShardNo>(config.node.shards);
  to.protocol_max = to.host.protocol = config.cluster.protocol_max;
  to.liveness.timeout_factor = config.cluster.timeout_factor;
  to.log.segment_bytes = static_cast<uint32_t>(config.storage.segment_bytes);
  to.log.round_bytes_max = std::min(to.log.round_bytes_max, size_t{to.log.segment_bytes} / 8);
  size_t& write_bytes_max = to.host.group.write_bytes_max;
  write_bytes_max = std::min(write_bytes_max, size_t{to.log.segment_bytes} / 8);
  to.log.segments_kept = config.storage.segments_kept;
  to.log.segments_max = config.storage.segments_max;
  to.log.memory_bytes = config.storage.memory_bytes;
  to.log.store_cache_bytes = config.storage.store_cache_bytes;
  to.log.reserve_bytes = config.storage.reserve_bytes;
  // Independent of disk_free_limit: the log may use this much before all publishers have stopped.
  to.log.disk_free_min = 2 * config.storage.segment_bytes;
  return to;
}

}  // namespace warren::server
