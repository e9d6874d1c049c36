// SessionHost: the services that a shard provides to its sessions.
#pragma once

#include "base/monotonic_time.h"
#include "replication/protocol/message.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// Borrowed; must outlive the sessions. No function calls back before it returns.
class SessionHost {
 public:
  virtual ~SessionHost() = default;
  virtual NodeId self() const = 0;
  virtual Incarnation incarnation() const = 0;
  virtual ShardNo shard() const = 0;
  virtual base::MonotonicTime Now() const = 0;
  virtual bool Trusts(NodeId node) const = 0;
  // Returns whether the node was removed from the cluster.
  virtual bool IsRemoved(NodeId /*node*/) const { return false; }
  // Returns whether the node's disk hangs. The node is still trusted.
  virtual bool IsStalled(NodeId /*node*/) const { return false; }
  // Sends a message to the member of `group` on the node `to`, which may be this node. It may be
  // lost.
  virtual void Send(NodeId to, GroupId group, SessionMessage message) = 0;
  // Asks the shard to call Session::Flush() at the end of this pass, and NextDeadline() afterwards.
  // Called once per flush.
  virtual void WantsFlush(SessionId session) = 0;
};

}  // namespace warren::replication
