// CatalogReplicaReconciler: makes this node's peers and the catalog's group match the members of
// the cluster.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/logging/logger.h"
#include "broker/catalog/catalog_host.h"
#include "replication/sharded_node.h"

namespace warren::broker {

// Every node connects to all members. The leader of the catalog also maintains the catalog's group,
// which has a replica on every member:
//
//   member without a replica     a learner is added, which becomes a voter
//   replica without a member     is removed
//
// At most kVotersMax replicas vote; more voters would cost time without making the data safer. The
// others remain learners.
//
// Thread safety: the catalog's shard only, except the constructor.
class CatalogReplicaReconciler final : public CatalogListener {
 public:
  static constexpr size_t kVotersMax = 7;

  explicit CatalogReplicaReconciler(base::Logger logger) : logger_(std::move(logger)) {}

  struct Platform {
    CatalogHost* catalog = nullptr;
    replication::ShardedNode* node = nullptr;
    replication::Shard* shard = nullptr;  // The catalog's shard.
    // Stores the members for the next start, when the node has no catalog yet. May be empty.
    std::function<void(const std::vector<replication::PeerAddress>&)> remember;
  };
  void Begin(Platform platform);

  // Removes a member from the catalog's group, if this node leads it. The group may need the
  // member's vote for that, so call this before removing the member from the catalog. An empty id
  // cancels the removal.
  void SetLeaver(replication::NodeId leaver) { leaver_ = leaver; }

  void OnRestored(std::span<const cluster::Change> changes) override;
  void OnChanged(std::span<const cluster::Change> changes) override;
  void OnPass() override;

 private:
  void Follow();
  void FollowVoters();
  void Reconcile();

  base::Logger logger_;
  Platform platform_;
  std::vector<replication::PeerAddress> peers_;
  // The voters of the catalog's group, once it has some. New members do not count until they vote,
  // so they cannot prevent a majority.
  std::vector<replication::NodeId> voters_;
  replication::NodeId leaver_;
};

}  // namespace warren::broker
