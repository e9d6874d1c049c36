// ShardHandle: a QueueHandle as SessionHandles manages it.

#pragma once

#include <memory>

#include "absl/functional/any_invocable.h"

#include "broker/ports/queue_handle.h"
#include "broker/queues/held_confirms.h"
#include "broker/queues/unreachable_nodes.h"
#include "replication/host/shard/shard.h"

namespace warren::broker {

// Shared by all handles of a shard.
struct LinkContext {
  replication::Shard* shard = nullptr;
  replication::SessionConfig session;
  // Runs the task on the shard's thread soon, not during this call.
  absl::AnyInvocable<void(absl::AnyInvocable<void()>)> defer;
  UnreachableNodes unreachable_nodes;
  absl::Duration leaderless_max;  // See QueueHandleConfig.
  HeldConfirms* confirms = nullptr;
};

// Destroy it only if CanDestroy(), or after the node has stopped.
class ShardHandle : public QueueHandle {
 public:
  // Replaces the queue's record. Call when its members, or the settings of a stream, have changed.
  virtual void SetQueue(std::shared_ptr<const cluster::Queue> queue) = 0;
  // Call when the queue's record was deleted. A queue without a leader cannot report that.
  virtual void OnDeleted() = 0;
  virtual void CatchUp(QueueHandles::CaughtUpFn then) = 0;  // See QueueHandles.
  virtual void SendSettlements() {}                         // See QueueHandles.
  // Returns whether nothing is pending, so the handle can be closed without losing or reordering
  // messages.
  virtual bool IsQuiet() const = 0;
  virtual void Close() = 0;  // Further operations of the handle have no effect.
  virtual bool CanDestroy() const = 0;

  // If the queue's only node is unavailable for long, ends all pending operations.
  virtual void GiveUpIfAway() {}
  // If the queue has had no leader for too long, answers the pending requests.
  virtual void RefuseIfLeaderless() {}
  // Returns whether one of these two functions has something to do.
  virtual bool IsUnavailable() const { return false; }
};

}  // namespace warren::broker
