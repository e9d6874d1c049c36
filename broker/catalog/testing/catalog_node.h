// CatalogNode: a node with its catalog, for tests.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/catalog/catalog_directory.h"
#include "broker/catalog/catalog_host.h"
#include "broker/catalog/queue_reconciler.h"
#include "broker/catalog/replicas/catalog_replica_reconciler.h"
#include "broker/catalog/topology_publisher.h"
#include "broker/ports/metrics.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "replication/node.h"
#include "replication/session/queue_events.h"
#include "replication/transport/in_process.h"

namespace warren::broker {

// Returns a command for a queue in "/" with default settings.
cluster::DeclareQueue QueueNamed(std::string name);
cluster::DeclareExchange ExchangeNamed(std::string name);

// Has two shards and a temporary directory. Thread safety: the test's thread only.
class CatalogNode final : public replication::QueueEvents {
 public:
  enum class ReconcilerMode : uint8_t { kRunning, kStopped };

  // Without a hub, the node is not clustered. Nodes are numbered from 1.
  explicit CatalogNode(uint64_t number = 1, replication::InProcessHub* hub = nullptr)
      : number_(number), hub_(hub == nullptr ? &own_hub_ : hub) {}
  ~CatalogNode() override { Stop(); }

  // Sets the timeout for creating the groups of queues. Applies from the next start.
  void SetCreateTimeout(absl::Duration timeout) { create_timeout_ = timeout; }
  // Announces this protocol version from the next start, like an older version of Warren.
  void SetProtocolMax(uint32_t version) { protocol_max_ = version; }
  // kStopped: queues are added to the catalog, but their groups are not created.
  void Start(ReconcilerMode mode = ReconcilerMode::kRunning);
  // Starts the node as a member of the cluster of `other`, after adding it there.
  void Join(CatalogNode& other);
  replication::PeerAddress address() const;
  void Stop();
  // Deletes the data of all groups, but not the node's identity. Requires: the node is stopped.
  void LoseLog();

  replication::Node& node() { return *node_; }
  CatalogHost& host() { return *host_; }
  std::shared_ptr<const Topology> topology() const { return publisher_->Get(); }
  ReconcilerStats stats();
  void KeepQueues();  // Calls the reconciler's periodic maintenance.
  void SetLeaver(replication::NodeId leaver);

  // Runs a task with the shard's directory, without waiting for it.
  void Ask(replication::ShardNo shard, absl::AnyInvocable<void(Directory&)> task);
  // These functions run on `shard` and wait for the answer, which must arrive on the same shard.
  DirectoryResult<QueueDeclared> Declare(cluster::DeclareQueue command,
                                         replication::ShardNo shard = 0);
  DirectoryResult<QueueDeclared> LookAt(std::shared_ptr<const cluster::Queue> queue);
  DirectoryResult<MessagesGone> Delete(std::shared_ptr<const cluster::Queue> queue,
                                       DeleteConditions conditions = {});
  DirectoryResult<MessagesGone> Purge(std::shared_ptr<const cluster::Queue> queue);
  DirectoryResult<Changed> Submit(cluster::Command command, replication::ShardNo shard = 0);

  // In "/". Returns null if there is none.
  std::shared_ptr<const cluster::Queue> Find(const std::string& name);
  // Returns whether the group is on this node.
  bool HasGroup(cluster::GroupId group);
  std::optional<queue::QueueConfig> ConfigOf(cluster::GroupId group);
  // Returns the index of the last entry that the group has applied, or 0 if it is not on this node.
  uint64_t AppliedBy(cluster::GroupId group);
  // Publishes messages and waits for their confirms.
  void Publish(const cluster::Queue& queue, uint64_t messages);
  static bool Await(const std::function<bool()>& holds);

  void OnQueueExpired(cluster::GroupId group) override { Unused(group); }
  void OnUnused(cluster::GroupId group) override { Unused(group); }

 private:
  void Open(CatalogBeginning beginning, std::vector<replication::PeerAddress> peers,
            ReconcilerMode mode);
  template <typename Result, typename Question>
  Result Wait(replication::ShardNo shard, Question ask);
  void Unused(cluster::GroupId group);

  log::TempDir directory_;
  absl::Duration create_timeout_ = absl::Seconds(10);
  uint32_t protocol_max_ = replication::kProtocolMax;
  const uint64_t number_;
  replication::InProcessHub own_hub_;
  replication::InProcessHub* const hub_;
  std::unique_ptr<TopologyPublisher> publisher_;
  std::unique_ptr<QueueReconciler> reconciler_;
  std::unique_ptr<CatalogReplicaReconciler> members_;
  std::unique_ptr<CatalogHost> host_;
  Counters counters_[2];
  std::vector<std::unique_ptr<CatalogDirectory>> directories_;
  std::unique_ptr<replication::Node> node_;
};

}  // namespace warren::broker
