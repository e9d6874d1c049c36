// MemberReplacer: keeps replicated queues at their number of replicas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"

#include "base/logging/logger.h"
#include "base/monotonic_time.h"
#include "broker/catalog/catalog_host.h"
#include "broker/catalog/replicas/mirror_reconciler.h"
#include "cluster/placement/placement.h"
#include "replication/host/shard/shard.h"

namespace warren::broker {

// Runs on the node that leads the catalog. Adds a member to a queue in two cases:
//
//   A node of the queue has been unavailable for longer than `after`. The new member replaces it.
//
//   The queue has fewer members than its target size. Either the cluster had fewer nodes when the
//   queue was declared, or a node was removed or has lost its data.
//
// This class only changes the catalog. The leader of each queue then changes its group
// (replica_reconciler.h). Classic queues are left to a MirrorReconciler.
//
// Thread safety: the catalog's shard only.
class MemberReplacer {
 public:
  // Maximum number of queues to change per second. Limits the load, since new members copy the
  // whole queue.
  static constexpr size_t kChangedMax = 50;

  struct Platform {
    CatalogHost* catalog = nullptr;
    replication::Shard* shard = nullptr;
    absl::Duration after;  // Infinite: never.
    base::Logger logger;
  };
  explicit MemberReplacer(Platform platform);

  void Tick();  // Call once a second.

 private:
  using Places = std::vector<cluster::Place>;
  // The data on which the decisions depend. If it is unchanged, no check is necessary.
  struct Situation {
    raft::Index catalog;  // The last applied entry.
    std::vector<cluster::NodeId> open;
    std::vector<cluster::NodeId> lost;
    size_t trusted = 0;  // Includes the nodes that run but are not open.
    friend bool operator==(const Situation&, const Situation&) = default;
  };

  Situation Look();
  Places MakePlaces(const Situation& now) const;
  // Returns the members that the queue should have.
  std::vector<cluster::NodeId> MembersOf(const cluster::Queue& queue, const Situation& now,
                                         Places* places) const;
  void Log(const cluster::Queue& queue, const std::vector<cluster::NodeId>& members) const;

  const Platform platform_;
  MirrorReconciler mirrors_;
  absl::flat_hash_map<cluster::NodeId, base::MonotonicTime> gone_since_;
  Situation settled_;         // The last situation in which no queue had to change.
  bool is_changing_ = false;  // A command to the catalog is pending.
};

}  // namespace warren::broker
