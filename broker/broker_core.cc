#include "broker/broker_core.h"

#include <utility>

#include "broker/access/catalog_backend.h"
#include "broker/ports/group_kinds.h"
#include "broker/standby/copies/copy_replica.h"
#include "broker/streams/replica.h"

namespace warren::broker {

using replication::GroupId;
using replication::Shard;
using replication::ShardNo;

BrokerCore::BrokerCore(const BrokerConfig* config, ShardNo shards, CorePlatform platform)
    : config_(*config),
      members_(platform.logger),
      queues_(platform.logger),
      catalog_(&publisher_, {&members_, &queues_}, platform.logger) {
  catalog_.SetDisk(std::move(platform.disk));
  catalog_.SetPlantedBug(config->planted_bug);
  catalog_.SetQueueGate([this](const std::string& vhost) {
    const std::shared_ptr<VhostQuota> quota = shared_.quotas.Find(vhost);
    return quota != nullptr && quota->IsFarBeyondMemory() ? quota->WhyStopped(Quota::kMemoryBytes)
                                                          : "";
  });
  // Operators lower the limit for a while to block publishers, which must not stop declarations.
  catalog_.SetDefaultQuota([this] {
    const Resources resources = shared_.alarms.Get().resources;
    const uint64_t share =
        std::max(DefaultDefinitionBytes(config_.alarms, resources),
                 DefaultDefinitionBytes(shared_.alarms.Limits(config_.alarms), resources));
    // The only vhost leaves no room for others, and gets all queues that fit below the limit.
    return publisher_.Get()->vhost_count() == 1 ? 2 * share : share;
  });
  shared_.config = config;
  shared_.publisher = &publisher_;
  shared_.catalog = &catalog_;
  shared_.reconciler = &queues_;
  shared_.clock = platform.clock;
  shared_.losses.Begin(platform.clock);
  shared_.quotas.context().clock = platform.clock;
  const TopologyFn topology = [this] { return publisher_.Get(); };
  shared_.authenticator = std::make_unique<Authenticator>(
      config->auth_chains ? config->auth_chains(topology)
                          : AuthChains{.clients = {MakeCatalogBackend(topology)}},
      config->loopback_users);
  shared_.random = std::move(platform.random);
  shared_.read_resources = std::move(platform.read_resources);
  shared_.logger = std::move(platform.logger);
  for (ShardNo shard = 0; shard < shards; ++shard) {
    shards_.push_back(std::make_unique<ShardBroker>(&shared_, shard));
    shared_.shards.push_back(shards_.back().get());
  }
}

BrokerCore::~BrokerCore() = default;

std::unique_ptr<replication::StateMachine> BrokerCore::MakeMachine(replication::GroupKind kind,
                                                                   replication::Group* group) {
  if (IsCopy(kind)) {
    const auto disk_room = [this]() -> uint64_t {
      const absl::StatusOr<Resources> now = shared_.read_resources();
      if (!now.ok()) return UINT64_MAX;
      const uint64_t limit = LimitsOf(shared_.alarms.Limits(config_.alarms), *now).disk_free_min;
      return now->disk_free - std::min(limit, now->disk_free);
    };
    return std::make_unique<CopyReplica>(kind, group, shared_.logger, config_.flows.planted_bug,
                                         disk_room);
  }
  if (kind != kStreamKind) return catalog_.MakeMachine(kind, group);
  const auto find_share = [this, id = group->group()] { return HomeOf(id).ReadShareOf(id); };
  const auto on_dropped = [this, id = group->group()](uint64_t entries) {
    HomeOf(id).OnDiscarded(id, queue::Departure::kDuplicate, entries);
  };
  return std::make_unique<streams::Replica>(group, shared_.clock, find_share, on_dropped,
                                            config_.planted_bug);
}

// ---- The start ----------------------------------------------------------------------------------

void BrokerCore::BeginShards(replication::ShardedNode* node) {
  shared_.node = node;
  for (const auto& shard : shards_) {
    node->Post(shard->number(), [target = shard.get()](Shard& owner) { target->Begin(&owner); });
  }
}

void BrokerCore::BeginCatalog(CatalogHost::BegunFn begun) {
  CatalogBeginning beginning;
  beginning.founds = !config_.cluster.IsEnabled() || config_.cluster.founds;
  for (const replication::PeerAddress& peer : config_.cluster.peers) {
    if (peer.node != shared_.node->identity().node) beginning.others.push_back(peer.node);
  }
  catalog_.Begin(shared_.node, std::move(beginning), config_.start_timeout, std::move(begun));
}

void BrokerCore::BeginQueues(std::function<void()> started) {
  const ShardNo home = catalog_.shard();
  const auto tell = [this](ShardNo to, std::vector<QueueNews> news) {
    shared_.node->Post(to, [target = shards_[to].get(), news = std::move(news)](Shard&) mutable {
      target->OnQueues(std::move(news));
    });
  };
  const auto follow = [here = shards_[home].get()](std::span<const cluster::Change> changes) {
    here->FollowCatalog(changes);
  };
  // Connections are numbered so that this finds their shard.
  const auto check_owner = [this](const cluster::ExclusiveOwner& owner) {
    ShardBroker* const target = shards_[owner.connection % shards_.size()].get();
    shared_.node->Post(target->number(), [target, owner](Shard&) { target->CheckOwner(owner); });
  };
  shared_.node->Post(home,
                     [this, tell, follow, check_owner, started = std::move(started)](Shard& shard) {
                       members_.Begin({.catalog = &catalog_,
                                       .node = shared_.node,
                                       .shard = &shard,
                                       .remember = config_.cluster.remember});
                       shards_[catalog_.shard()]->BeginFollowingCatalog();
                       queues_.Begin({.catalog = &catalog_,
                                      .node = shared_.node,
                                      .shard = &shard,
                                      .balances_homes = config_.cluster.balances_homes,
                                      .notify = tell,
                                      .follow = follow,
                                      .check_owner = check_owner,
                                      .started = started,
                                      .is_superseded = config_.cluster.is_superseded,
                                      .losses = &shared_.losses,
                                      .planted_bug = config_.planted_bug});
                     });
}

void BrokerCore::BeginDeadLetters() {
  for (const auto& shard : shards_) {
    shared_.node->Post(shard->number(),
                       [target = shard.get()](Shard&) { target->BeginDeadLetters(); });
  }
}

// ---- Events of queues ---------------------------------------------------------------------------

ShardBroker& BrokerCore::HomeOf(GroupId group) const {
  return *shards_[replication::ShardOf(group, static_cast<ShardNo>(shards_.size()))];
}

void BrokerCore::OnDeadLetters(GroupId group,
                               std::span<const replication::DeadLetterWithContent> letters) {
  HomeOf(group).dead_letters().Of(group).Take(group, letters);
}

}  // namespace warren::broker
