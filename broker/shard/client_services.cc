#include "broker/shard/client_services.h"

#include <algorithm>
#include <utility>

#include "broker/messages/sections.h"
#include "broker/ports/link_extensions.h"
#include "broker/settings/cluster_name.h"
#include "broker/settings/server_properties.h"
#include "replication/protocol/versions.h"

namespace warren::broker {
namespace {

// Incomplete messages may use an eighth of the memory at which the alarm starts, so that they
// cannot cause the alarm alone. But each connection may have two messages of the maximum size.
// Each shard keeps its share even if another one has taken the whole eighth.
UnfinishedLimits UnfinishedLimitsOf(const BrokerConfig& config,
                                    const absl::StatusOr<Resources>& resources, size_t shards) {
  constexpr uint64_t kShardBytesMax = uint64_t{1} << 30;
  if (base::IsPlanted<PlantedBug::kUnfinishedUnlimited>(config.planted_bug)) {
    return {.connection_bytes_max = kShardBytesMax, .shard_bytes_max = kShardBytesMax};
  }
  const uint64_t memory_max =
      resources.ok() ? LimitsOf(config.alarms, *resources).memory_used_max : 0;
  const uint64_t two_messages = 2 * config.clients.message_bytes_max;
  const uint64_t share = std::min(memory_max / 8 / shards, kShardBytesMax);
  const uint64_t whole = std::min(memory_max / 8, kShardBytesMax);
  return {.connection_bytes_max = std::max(whole / 2, two_messages),
          .shard_bytes_max = std::max(share, two_messages),
          .node_bytes_max = whole};
}

}  // namespace

void ClientServices::Provide(ClientPlatform* platform) {
  config_.planted_bug = shared_->config->planted_bug;
  config_.unfinished =
      UnfinishedLimitsOf(*shared_->config, shared_->read_resources(), shared_->shards.size());
  platform->config = &config_;
  platform->access = &access_;
  platform->unfinished = &unfinished_;
  platform->exchange_watchers = &exchange_watchers_;
  platform->converters = &converters_;
  platform->latencies = &latencies_;
  platform->mqtt = &shared_->mqtt;
  platform->relays = &relays_;
}

void ClientServices::UpdateServerProperties(const Topology& topology) {
  const BrokerConfig& config = *shared_->config;
  std::string name = ClusterName(topology, config.cluster_name);
  const uint32_t protocol = topology.settings().protocol;
  const bool is_set = !config_.server_properties.empty();
  if (is_set && name == cluster_name_ && protocol == announced_protocol_) return;
  cluster_name_ = std::move(name);
  announced_protocol_ = protocol;
  config_.server_properties =
      ServerProperties(config.product, config.version, config.platform, cluster_name_);
  if (SupportsLinks(topology)) Announce(kLinksCapability, &config_.server_properties);
  if (protocol >= replication::kProtocolEnvelopes)
    Announce(kSectionsCapability, &config_.server_properties);
}

}  // namespace warren::broker
