// NodeEvacuation: moves the queues of a node away before it leaves its cluster.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"

#include "operations/context/context.h"

namespace warren::operations {

// A replicated queue keeps its number of replicas if there are enough other nodes. Queues that
// cannot be moved are reported and prevent the node from leaving, unless the operator accepts their
// loss:
//
//   single node    all durable queues
//   in a cluster   classic queues with messages; replicated ones without other running members
//
// Thread safety: one thread, which may block.
class NodeEvacuation {
 public:
  enum class Loss : uint8_t { kRefused, kAccepted };

  static Loss LossOf(bool for_good) { return for_good ? Loss::kAccepted : Loss::kRefused; }

  NodeEvacuation(Context context, Loss loss) : context_(std::move(context)), loss_(loss) {}

  // Returns FAILED_PRECONDITION if queues would be lost, or if the other nodes would have no
  // majority.
  absl::Status Check() const;
  // The same for a node that stays a member until it is removed. Also requires other nodes.
  absl::Status CheckWithoutLeaving() const;
  // Returns the changes of the catalog that AddReplicas() and RemoveReplicas() would make together.
  cluster::Batch Plan() const;
  // Adds replicas on other nodes, so that queues keep their number of replicas. Clients are not
  // affected.
  absl::Status AddReplicas();
  // Removes all replicas from this node. Requires: the node has no clients, and leads only queues
  // that no other node can lead.
  absl::Status RemoveReplicas();
  // Restores the previous members of the queues. Call if the node stays in the cluster after an
  // error.
  absl::Status Restore();

 private:
  // A durable queue with a replica on this node.
  struct Part {
    broker::QueuePointer queue;
    // The remaining members; empty if the queue would be lost.
    std::vector<cluster::NodeId> others;
  };
  enum class Spares : uint8_t { kLeftOut, kTaken };  // Whether to select nodes for new replicas.
  std::vector<Part> Parts(Spares spares) const;
  absl::Status CheckLoss(Spares spares) const;
  absl::Status AwaitEarlierMoves() const;
  absl::Status Place(const std::vector<Part>& parts);
  absl::Status DeleteEmpty(const std::vector<Part>& parts) const;

  const Context context_;
  const Loss loss_;
  // Previous members of the queues that were moved.
  std::map<cluster::GroupId, std::vector<cluster::NodeId>> before_;
};

}  // namespace warren::operations
