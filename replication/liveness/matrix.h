// Matrix: which node reaches which, as far as one node knows.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/time/time.h"

#include "replication/liveness/heartbeat.h"

namespace warren::replication {

// The nodes that `observer` can reach. The rows of other nodes come from their last heartbeats.
struct MatrixRow {
  NodeId observer;
  Incarnation incarnation;     // 0 if the node was never heard; the row is then empty.
  absl::Duration age;          // Time since its last heartbeat. Old rows are unreliable.
  std::vector<PeerView> sees;  // Ordered by node. Durations are as of now.
  bool holds_lease = false;
  // For each shard of the node: how long its progress counter has not changed, as observed by this
  // node through heartbeats. Empty in the node's own row.
  std::vector<absl::Duration> shards_still_for;
  uint32_t timeout_factor = 1;  // That the node uses; see LivenessConfig::timeout_factor.
  friend bool operator==(const MatrixRow&, const MatrixRow&) = default;
};

// Ordered by observer.
using Matrix = std::vector<MatrixRow>;

}  // namespace warren::replication
