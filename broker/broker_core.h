// BrokerCore: the parts of a broker, and the steps of its start.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/callback.h"
#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/catalog/catalog_host.h"
#include "broker/catalog/overlay_file.h"
#include "broker/catalog/queue_reconciler.h"
#include "broker/catalog/replicas/catalog_replica_reconciler.h"
#include "broker/catalog/topology_publisher.h"
#include "broker/limits/alarms.h"
#include "broker/messages/annotations.h"
#include "broker/settings/config.h"
#include "broker/shard/shard_broker.h"
#include "replication/session/dead_letter_sink.h"
#include "replication/session/queue_events.h"
#include "replication/sharded_node.h"

namespace warren::broker {

// The clock, log, random numbers and resources that the broker uses. A simulator provides simulated
// ones. Must outlive the broker. The functions are called on any shard.
struct CorePlatform {
  const base::Clock* clock = nullptr;
  base::Logger logger;
  std::function<uint64_t()> random;  // Returns 64 unpredictable bits.
  // Returns the process's memory and the free space on the data disk.
  std::function<absl::StatusOr<Resources>()> read_resources;
  OverlayDisk disk;
};

// The catalog, the reconcilers that follow it, and a ShardBroker for each shard. Has no
// threads, and the steps of the start do not block. broker::Broker waits for their callbacks; a
// simulator handles the callbacks as events.
//
//   node opens  ->  BeginShards  ->  BeginCatalog  ->  BeginQueues  ->  BeginDeadLetters
//
// If a step has a callback, the next step must wait for it.
//
// Thread safety: the Begin functions are called by the owner; see the parts for their own rules.
// Created before the node, and destroyed after it.
class BrokerCore final : public replication::DeadLetterSink, public replication::QueueEvents {
 public:
  // `config` must outlive it.
  BrokerCore(const BrokerConfig* config, replication::ShardNo shards, CorePlatform platform);
  ~BrokerCore() override;

  // Creates the machines of the catalog, of streams and of copies. Returns null for other kinds.
  std::unique_ptr<replication::StateMachine> MakeMachine(replication::GroupKind kind,
                                                         replication::Group* group);

  // ---- The steps of the start

  // Call when the node has recovered its groups.
  void BeginShards(replication::ShardedNode* node);
  // Creates the catalog, or joins the cluster's existing one. See CatalogHost::Begin().
  void BeginCatalog(CatalogHost::BegunFn begun);
  // Reconciles queues with their groups. Calls `started` on the catalog's shard when that is done.
  // Waits while there is no majority.
  void BeginQueues(std::function<void()> started);
  // Starts publishing dead letters.
  void BeginDeadLetters();

  // Waits for pending writes. Call before the node is destroyed.
  void Stop() {
    shared_.authenticator->Stop();
    catalog_.Stop();
  }

  // ---- The parts

  // For use on that shard's thread only.
  ShardBroker& on(replication::ShardNo shard) { return *shards_[shard]; }
  CatalogHost& catalog() { return catalog_; }
  CatalogReplicaReconciler& members() { return members_; }
  QueueReconciler& queues() { return queues_; }
  SharedState& shared() { return shared_; }
  const TopologyPublisher& publisher() const { return publisher_; }

  // ---- Events of queues, called on the shards of their groups

  bool HasRoom(replication::GroupId group) const override {
    return HomeOf(group).dead_letters().HasRoom(group);
  }
  std::shared_ptr<void> Reserve(replication::GroupId group, uint64_t bytes) override {
    return HomeOf(group).dead_letters().Of(group).Reserve(bytes);
  }
  void OnDeadLetters(replication::GroupId group,
                     std::span<const replication::DeadLetterWithContent> letters) override;
  void OnDeadLettersLost(replication::GroupId group, uint64_t letters) override {
    HomeOf(group).OnDeadLettersLost(group, letters);
  }
  bool PostponesTicks(replication::GroupId group) const override {
    return HomeOf(group).PostponesTicks(group);
  }
  void OnQueueExpired(replication::GroupId group) override { HomeOf(group).OnExpired(group); }
  void OnDeliveryLimit(replication::GroupId group, uint64_t messages) override {
    HomeOf(group).OnDeliveryLimit(group, messages);
  }
  base::Bytes Annotate(base::Bytes content, const base::Bytes& annotations) const override {
    return WithAnnotations(content, annotations);
  }
  void OnNotAnnotated(replication::GroupId group, uint64_t messages) override {
    HomeOf(group).OnNotAnnotated(group, messages);
  }
  uint64_t OnDiscarded(replication::GroupId group, queue::Departure why,
                       uint64_t messages) override {
    return HomeOf(group).OnDiscarded(group, why, messages);
  }
  bool MayReadDiscarded(replication::GroupId group, uint64_t bytes) override {
    return HomeOf(group).MayReadDiscarded(group, bytes);
  }
  void OnDiscardedContent(replication::GroupId group, queue::Departure why,
                          const base::Bytes& content) override {
    HomeOf(group).OnDiscardedContent(group, why, content);
  }
  void OnDeleted(replication::GroupId group, uint64_t messages, bool has_expired) override {
    HomeOf(group).OnDeleted(group, messages, has_expired);
  }
  void OnUnused(replication::GroupId group) override { HomeOf(group).OnUnused(group); }
  replication::FailoverRules FailoverRulesOf(replication::GroupId group) const override {
    return HomeOf(group).FailoverRulesOf(group);
  }

 private:
  ShardBroker& HomeOf(replication::GroupId group) const;

  const BrokerConfig& config_;
  TopologyPublisher publisher_;
  CatalogReplicaReconciler members_;
  QueueReconciler queues_;
  CatalogHost catalog_;
  SharedState shared_;
  std::vector<std::unique_ptr<ShardBroker>> shards_;
};

}  // namespace warren::broker
