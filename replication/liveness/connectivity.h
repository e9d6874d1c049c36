// Connectivity: which nodes this node can exchange messages with, and how quickly.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/time/time.h"

#include "raft/node_set.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// The way to a node that cannot be reached directly.
struct Route {
  NodeId to;
  NodeId via;               // Reaches both nodes, and forwards their messages.
  Incarnation incarnation;  // Of `to`, as `via` reports it.
  friend bool operator==(const Route&, const Route&) = default;
};

struct Connectivity {
  raft::NodeSet reached;  // The nodes that acknowledge this node's heartbeats, and this node.
  std::vector<Route> routes = {};  // Ordered by `to`.
  uint32_t timeout_factor = 1;     // See LivenessConfig::timeout_factor.
  // To the slowest reached node. May be too short by a heartbeat interval, so it is 0 in a fast
  // network.
  absl::Duration round_trip = absl::ZeroDuration();
  friend bool operator==(const Connectivity&, const Connectivity&) = default;
};

}  // namespace warren::replication
