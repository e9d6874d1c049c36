// QueueEvents: events of queues for the application.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/time/time.h"

#include "base/bytes.h"
#include "queue/balance.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// What a queue does when the node of a consumer fails. The queue's definition sets these rules.
struct FailoverRules {
  // The consumers of a node end when it has been suspected for this time, and their messages
  // return. nullopt: only after QueueConfig::consumer_disconnected_timeout.
  std::optional<absl::Duration> detach_after = std::nullopt;
  // OnUnused() waits for a consumer whose session has ended, or that a former leader has served.
  bool awaits_consumers = false;
  // After a change of the leader, that wait lasts as long as the queue has messages.
  bool keeps_messages = false;
  // This node reaches no majority, so no consumer can return. That time does not count as a wait.
  bool is_cut_off = false;
};

// The application decides whether to delete a queue after these events, because the queue does not
// know its definition. Called on the group's shard, only on the leader. Must
// not call back before it returns. A new leader may repeat an event.
class QueueEvents {
 public:
  virtual ~QueueEvents() = default;
  // The queue was unused for QueueConfig::expires. Repeated every 10 s until it is deleted or used.
  // It may be used meanwhile, so delete it with queue::Remove and `if_expired`.
  virtual void OnQueueExpired(GroupId group) = 0;
  // The last consumer has left. Another one may have come since, so delete the queue with
  // queue::Remove and `if_unused`. Not called for a consumer that this leader has never served.
  // Called later, and repeatedly, if the queue waits for the consumer: see FailoverRules, and
  // queue::CancelConsumer::is_interrupted.
  virtual void OnUnused(GroupId group) = 0;
  // Messages have left the queue because too many of their deliveries have failed.
  virtual void OnDeliveryLimit(GroupId /*group*/, uint64_t /*messages*/) {}
  // Returns the content for readers of a message to which consumers have added annotations.
  virtual base::Bytes Annotate(base::Bytes content, const base::Bytes& /*annotations*/) const {
    return content;
  }
  // New annotations of these messages were beyond a limit of queue/annotations.h.
  virtual void OnNotAnnotated(GroupId /*group*/, uint64_t /*messages*/) {}
  // The queue has discarded messages; see queue::Discard. Returns for how many of them the
  // application wants OnDiscardedContent(). It may get fewer.
  virtual uint64_t OnDiscarded(GroupId, queue::Departure /*why*/, uint64_t /*messages*/) {
    return 0;
  }
  // Returns whether the leader may read an entry of up to this size for OnDiscardedContent().
  virtual bool MayReadDiscarded(GroupId, uint64_t /*bytes*/) { return false; }
  virtual void OnDiscardedContent(GroupId, queue::Departure /*why*/, const base::Bytes&) {}
  // A queue::Remove has deleted the queue with these messages.
  virtual void OnDeleted(GroupId, uint64_t /*messages*/, bool /*has_expired*/) {}
  // While this holds, the leader proposes no queue::Tick, so messages expire only with other
  // commands.
  virtual bool PostponesTicks(GroupId /*group*/) const { return false; }
  virtual FailoverRules FailoverRulesOf(GroupId /*group*/) const { return {}; }
};

}  // namespace warren::replication
