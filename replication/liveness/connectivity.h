// Connectivity: which nodes this node can exchange messages with, and how quickly.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/time/time.h"

#include "raft/node_set.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// A node whose log has recently waited this long for its disk is *stalled* (log_watch.h).
inline constexpr uint32_t kLogStalledSeconds = 5;

// Compares the delays of two logs. Disks that slow down together never differ by this much,
// although the nodes notice it at different times.
inline bool IsMuchFaster(uint32_t seconds, uint32_t than_seconds) {
  return 4 * uint64_t{seconds} < than_seconds;
}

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
  // LogWatch::delay_seconds() of this node and of its trusted peers. Zeros are omitted.
  std::map<NodeId, uint32_t> log_delays = {};
  uint32_t own_log_wait = 0;  // LogWatch::wait_seconds() of this node.

  uint32_t LogDelayOf(NodeId node) const {
    const auto found = log_delays.find(node);
    return found == log_delays.end() ? 0 : found->second;
  }
  bool IsStalled(NodeId node) const { return LogDelayOf(node) >= kLogStalledSeconds; }
  friend bool operator==(const Connectivity&, const Connectivity&) = default;
};

}  // namespace warren::replication
