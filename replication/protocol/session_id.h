// SessionIds: assigns session ids that identify their node.
#pragma once

#include <cstdint>

#include "queue/types.h"
#include "replication/protocol/types.h"

namespace warren::replication {

using queue::ConsumerNumber;
using queue::OrderKey;
using queue::SessionEpoch;
using queue::SessionId;
using queue::SessionNumber;

// A new leader learns only the ids of existing sessions from the queue machine. So the id contains
// the node that opened the session, and its incarnation:
//
//   bits 63..44   a hash of the node's id
//   bits 43..28   the low bits of its incarnation
//   bits 27..0    a counter that starts at another hash of the node's id, and wraps around
//
// Two nodes can have the same hash. Their sessions still have different ids, because their counters
// start at different values. But when one of these nodes is suspected or restarts, sessions of the
// other one may be affected too. That causes redeliveries but no loss. A leader to which a session
// has attached knows its node exactly.
class SessionIds {
 public:
  // Each of the node's shards uses every n-th number, so they need no coordination.
  SessionIds(NodeId node, Incarnation incarnation, ShardNo shard = 0, ShardNo shards = 1);
  SessionId Next();

  // Return whether the id belongs to the node, to this incarnation of it, or to a recent one. May
  // also return true for another node with the same hash.
  static bool IsOf(SessionId session, NodeId node);
  static bool IsOf(SessionId session, NodeId node, Incarnation incarnation);
  static bool IsOfFormerLife(SessionId session, NodeId node, Incarnation incarnation);
  // Like IsOfFormerLife(), but also true for the ids from before a wipe, whose bits of the
  // incarnation are arbitrary. Requires: `incarnation` is at most a few starts behind.
  static bool IsOfOtherLife(SessionId session, NodeId node, Incarnation incarnation);

 private:
  uint64_t prefix_ = 0;
  uint32_t counter_ = 0;
  uint32_t step_ = 1;
};

}  // namespace warren::replication
