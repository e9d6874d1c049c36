// OverlayHost: a node's local definitions, and its part in merging them.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

#include "base/callback.h"
#include "base/logging/logger.h"
#include "broker/catalog/overlay_file.h"
#include "cluster/partitions/order.h"
#include "cluster/partitions/overlay_catalog.h"
#include "replication/sharded_node.h"

namespace warren::broker {

// A node creates local definitions while it cannot reach a majority. cluster::OverlayCatalog
// decides what is permitted. This class stores the definitions on disk before they are confirmed,
// and executes the orders of cluster::PartitionGuard for them.
//
// Thread safety: the catalog's shard only, except the constructor, status() and Stop().
class OverlayHost {
 public:
  using DoneFn = base::Callback<void(cluster::Outcome)>;

  // Reads the definitions that are on disk; blocks until that is done.
  OverlayHost(OverlayDisk disk, cluster::NodeId self, base::Logger logger);

  struct Platform {
    replication::ShardedNode* node = nullptr;
    replication::Shard* shard = nullptr;  // The catalog's shard.
    std::function<const cluster::Catalog&()> cluster;
    // Reports changes to all followers of the catalog on this node.
    std::function<void(std::span<const cluster::Change>)> notify;
    std::function<void(const cluster::HealingEntry&)> propose;
    std::function<const cluster::Healing&()> healing;
  };
  void Begin(Platform platform) { platform_ = std::move(platform); }
  void Stop() { file_.Wait(); }  // Call before the node is destroyed.

  const cluster::OverlayCatalog& own() const { return own_; }
  // Returns the cluster's changes as this node should see them, combined with its local
  // definitions.
  std::vector<cluster::Change> Show(std::span<const cluster::Change> changes) {
    return own_.Show(changes);
  }
  // The same for a complete catalog.
  std::vector<cluster::Change> ShowAll(const cluster::Catalog& cluster,
                                       std::span<const cluster::Change> changes);

  // Calls `done` when the definition is on disk and visible to all shards of this node.
  void Define(const cluster::Command& command, DoneFn done);
  void Execute(const cluster::Order& order);

  // The state on disk.
  struct Status {
    size_t size = 0;
    std::optional<cluster::Seal> seal;
  };
  Status status() const {
    const absl::MutexLock lock(&mutex_);
    return status_;
  }

 private:
  using ThenFn = base::Callback<void(const absl::Status&)>;

  void Save(ThenFn then);
  void SaveNow();
  void OnSaved(std::vector<ThenFn> told, const absl::Status& saved);
  void Publish();
  void HandOver(cluster::HealingRound round);
  void Settle(cluster::HealingRound round);
  void LogFates(cluster::HealingRound round);

  base::Logger logger_;
  const cluster::NodeId self_;
  cluster::OverlayCatalog own_;
  OverlayFile file_;
  Platform platform_;
  std::vector<ThenFn> waiting_;  // Called after the next save.
  bool is_saving_ = false;

  mutable absl::Mutex mutex_;
  Status status_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::broker
