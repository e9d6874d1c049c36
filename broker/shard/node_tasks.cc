#include "broker/shard/node_tasks.h"

#include <algorithm>
#include <utility>

#include "broker/standby/host/site_host.h"

namespace warren::broker {
namespace {

void UseProtocol(replication::ShardedNode* node, uint32_t version) {
  for (replication::ShardNo shard = 0; shard < node->shards(); ++shard) {
    node->Post(shard, [version](replication::Shard& each) { each.UseProtocol(version); });
  }
}

}  // namespace

NodeTasks::NodeTasks(const Platform& platform, SiteContext site)
    : shared_(platform.shared),
      shard_(platform.shard),
      history_(ExchangeHistory::Platform{.handles = platform.handles,
                                         .quotas = &shared_->quotas,
                                         .meter = platform.meter,
                                         .log = shared_->logger}),
      counts_(shard_, &shared_->counts),
      resources_(ResourcePlatform(platform.events)),
      members_(ClusterStateMonitor::Platform{
          .catalog = shared_->catalog,
          .node = shared_->node,
          .shard = shard_,
          .logger = shared_->logger,
          .drained = platform.set_drained,
          .alarms = platform.set_alarms,
          .protocol = [this](uint32_t version) { UseProtocol(shared_->node, version); }}),
      replacer_(MemberReplacer::Platform{.catalog = shared_->catalog,
                                         .shard = shard_,
                                         .after = shared_->config->cluster.replace_after,
                                         .logger = shared_->logger}),
      remover_(shared_->catalog, shard_,
               shared_->config->cluster.serves_in_minority ? cluster::DeletionCause::kNodeCutOff
                                                           : cluster::DeletionCause::kNodeDown,
               shared_->config->planted_bug) {
  if (shared_->node->ShardOfGroup(kCatalogGroup) == shard_->shard()) members_.FollowProtocol();
  site.supported_protocol = [this] { return members_.SupportedProtocol(); };
  sites_ = std::make_unique<SiteHost>(std::move(site));
}

NodeTasks::~NodeTasks() = default;

ResourceMonitor::Platform NodeTasks::ResourcePlatform(SystemEventPublisher* events) {
  return {.alarms = &shared_->alarms,
          .config = shared_->config->alarms,
          .read_resources = shared_->read_resources,
          .log_is_short_of_space =
              [this] { return shared_->node->GetDiskSpace() != log::DiskSpace::kEnough; },
          .want_disk_space = [this](bool wanted) { shared_->node->WantDiskSpace(wanted); },
          .on_alarms =
              [this, events](const Alarms& before, const Alarms& now) {
                shared_->quotas.context().has_memory_alarm = now.memory;
                events->OnAlarms(before, now);
                members_.Tick(now);  // Tells the clients of all shards.
              },
          .find_largest_vhosts =
              [this] {
                const cluster::Catalog* const catalog = shared_->catalog->catalog();
                return catalog == nullptr ? LargestVhosts()
                                          : FindLargestVhosts(catalog->state(), shared_->quotas);
              },
          .logger = shared_->logger};
}

void NodeTasks::Tick() {
  shared_->reconciler->Tick();
  history_.Tick();
  resources_.Tick(shard_->Now());
  counts_.Tick();
  sites_->Tick();
  members_.SetStandbyProtocol(sites_->ProtocolOfPeer());
  const AlarmState::Seen seen = shared_->alarms.Get();
  const uint64_t disk_free = seen.resources.disk_free;
  members_.SetDiskRoom(disk_free - std::min(disk_free, seen.limits.disk_free_min));
  members_.Tick(seen.alarms);
  SetDefaultMemoryQuota(seen);
  replacer_.Tick();
  remover_.Tick();
}

mqtt::Duties NodeTasks::DutiesForMqtt() {
  if (!remover_.IsInCharge()) return {};
  return {.is_in_charge = true, .lost_nodes = remover_.FindLostNodes()};
}

// Half of the memory at which the alarm starts. Operators lower that limit to block publishers, and
// consumers must still be able to connect.
void NodeTasks::SetDefaultMemoryQuota(const AlarmState::Seen& seen) {
  constexpr uint64_t kBytesMin = uint64_t{64} << 20;
  const uint64_t watermark =
      std::max(seen.limits.memory_used_max,
               LimitsOf(shared_->config->alarms, seen.resources).memory_used_max);
  shared_->quotas.context().default_memory_bytes =
      watermark == UINT64_MAX ? watermark : std::max(watermark / 2, kBytesMin);
}

}  // namespace warren::broker
