// TemporaryQueueRemover: deletes the exclusive and non-durable queues of unreachable nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "broker/catalog/catalog_host.h"
#include "broker/ports/planted_bug.h"
#include "cluster/catalog/records/records.h"
#include "replication/host/shard/shard.h"

namespace warren::broker {

// Runs on the node that leads the catalog. Such a queue exists only in the memory of its node.
// Until it is deleted, confirmed messages for it are refused, and its name cannot be declared
// again.
//
// If the node was only cut off, it learns of the deletion from the catalog when it returns, and
// disconnects the queue's clients.
//
// Thread safety: the catalog's shard only.
class TemporaryQueueRemover {
 public:
  // After a node is suspected, multiplied by the timeout factor. Its lease has ended by then.
  static constexpr absl::Duration kDelay = absl::Seconds(3);
  static constexpr size_t kQueuesPerCommandMax = 5000;

  // `cause` is kNodeDown or kNodeCutOff, depending on the partition mode. Borrows the pointers.
  TemporaryQueueRemover(CatalogHost* catalog, replication::Shard* shard,
                        cluster::DeletionCause cause, PlantedBug planted_bug)
      : catalog_(*catalog), shard_(*shard), cause_(cause), planted_bug_(planted_bug) {}

  void Tick();  // Call once a second.
  // Returns the nodes that have been suspected for kDelay. Requires: IsInCharge().
  std::vector<cluster::NodeId> FindLostNodes();
  // Without a majority, this node may be the one that is cut off.
  bool IsInCharge() const { return catalog_.leads() && !catalog_.is_alone(); }

 private:
  CatalogHost& catalog_;
  replication::Shard& shard_;
  const cluster::DeletionCause cause_;
  const PlantedBug planted_bug_;
  absl::flat_hash_map<cluster::NodeId, base::MonotonicTime> suspected_since_;
  // The last search that found no queue. It need not be repeated while both are unchanged.
  std::vector<cluster::NodeId> searched_nodes_;
  raft::Index searched_at_;
  bool is_deleting_ = false;
};

}  // namespace warren::broker
