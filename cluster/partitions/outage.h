// Outage: the last time during which a node had no majority.
#pragma once

#include <optional>
#include <vector>

#include "base/monotonic_time.h"
#include "cluster/partitions/service_state.h"
#include "replication/protocol/types.h"

namespace warren::cluster {

// Kept until the next outage. The merge uses together() to determine the winning side.
// Thread safety: a plain value.
class Outage {
 public:
  // `side` contains the nodes that this node can reach now, sorted.
  void Observe(base::MonotonicTime now, ServiceState service_state,
               const std::vector<replication::NodeId>& side);

  // nullopt if it began before the node started.
  std::optional<base::MonotonicTime> began() const { return began_; }
  std::optional<base::MonotonicTime> ended() const { return ended_; }  // nullopt while it lasts.
  // The nodes that were reachable during the whole time in which this node was provisional,
  // including itself. Empty if it never was.
  const std::vector<replication::NodeId>& together() const { return together_; }

 private:
  std::optional<base::MonotonicTime> began_;
  std::optional<base::MonotonicTime> ended_;
  bool was_provisional_ = false;
  std::vector<replication::NodeId> together_;
};

}  // namespace warren::cluster
