// QueueHandle: the interface of connections to queues.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"

#include "base/bytes_chain.h"
#include "cluster/catalog/records/records.h"
#include "queue/command.h"
#include "queue/effect.h"
#include "queue/types.h"
#include "replication/protocol/message.h"
#include "replication/session/session.h"

namespace warren::broker {

class QueueHandle;
class StreamHandle;
struct StreamSelection;

// Chosen by the publisher to identify a message; returned with its outcome.
using PublishTicket = base::Ordinal<struct PublishTicketTag>;

// The changes that a consumer makes to returned or rejected messages.
struct Modification {
  queue::Span delay = 0;         // Until they are delivered again.
  base::Bytes annotations = {};  // See queue::Settlement.
  bool empty() const { return delay == 0 && annotations.empty(); }
  friend bool operator==(const Modification&, const Modification&) = default;
};

// Implemented by channels and other publishers. Called on the shard's thread, never during a call
// into the handle.
class QueuePublisher {
 public:
  virtual ~QueuePublisher() = default;
  // The outcome of the messages from `first` to `last`, which were published to `handle`
  // consecutively and with consecutive tickets. Each message gets exactly one outcome.
  virtual void OnOutcome(QueueHandle& handle, PublishTicket first, PublishTicket last,
                         replication::PublishOutcome::Kind kind, queue::Refusal reason) = 0;
  // Publish() may succeed again after it has returned false.
  virtual void OnRoom(QueueHandle& handle) = 0;
  virtual bool WaitsForStandby() const { return true; }  // See the policy standby-confirm.
  // Returns whether one of these messages leaves a queue with `standby-confirm: both` when it is
  // confirmed. It then waits for the standby, whatever policy its new queue has.
  virtual bool MovesProtected(PublishTicket /*first*/, PublishTicket /*last*/) const {
    return false;
  }
};

enum class ConsumerEnd : uint8_t {
  // There is an exclusive consumer, or this one wanted to be exclusive and there are others.
  kRefusedExclusive,
  kCancelled,  // Cancel() was executed.
  // The consumer held a message for too long, or a new connection of its link replaced it. Its
  // messages were returned.
  kTimedOut,
  kQueueGone,  // The queue was deleted, or was unreachable for too long.
  kNoLeader,   // The queue has had no leader for too long, so it has not added the consumer.
  kRevoked,    // Not from a handle: the client may no longer use the consumer.
};

// Implemented by consumers. Called on the shard's thread, never during a call into the handle.
class QueueConsumer {
 public:
  virtual ~QueueConsumer() = default;
  // Returns the start and the filter for a stream. If null, the consumer gets all new messages. The
  // key of a stream's message is its offset plus 1.
  virtual const StreamSelection* selection() const { return nullptr; }
  virtual void OnAttached(QueueHandle& handle) = 0;  // Called before the first message.
  virtual void OnDelivered(QueueHandle& handle,
                           std::span<const replication::DeliveredMessage> messages) = 0;
  // Only for a link that reads a stream: these messages cannot be delivered. Called before the next
  // message. Must not call the handle.
  virtual void OnSkipped(uint64_t /*first_offset*/, uint64_t /*messages*/) {}
  // The queue has taken back these messages, which the consumer had not settled.
  virtual void OnLost(QueueHandle& handle, queue::KeyRange keys) = 0;
  // For queues with a single active consumer.
  virtual void OnActive(QueueHandle& handle, bool active) = 0;
  // The answer to Drain(): the consumer has no credit left. Called after the deliveries that used
  // it.
  virtual void OnDrained(QueueHandle& /*handle*/) {}
  // No calls follow. The consumer's messages can still be settled, unless the queue is gone or the
  // consumer timed out.
  virtual void OnEnd(QueueHandle& handle, ConsumerEnd why) = 0;
};

// Receives single messages, in the order of the calls of Get().
class QueueGetter {
 public:
  virtual ~QueueGetter() = default;
  // `message` is null if the queue was empty or, if `gone` is true, deleted or unreachable.
  virtual void OnGot(QueueHandle& handle, const replication::DeliveredMessage* message,
                     uint64_t ready_left, bool gone) = 0;
  // Called instead of OnGot() if the queue has had no leader for too long.
  virtual void OnNoLeader(QueueHandle& handle) = 0;
};

// The connection of a shard to one queue. All clients of the shard share it, so messages that they
// publish in the same turn are sent in one batch. Users must track the unacknowledged messages of
// their consumers, and return them with Settle() before they disconnect.
//
// The handle exists as long as it is used (see QueueHandles). If the queue is deleted, consumers
// get OnEnd(), publishes get an unknown or refused outcome, and further calls have no effect.
//
// If the queue has no leader for too long, pending and new requests are refused until it has one
// again. Messages with an unknown outcome may still arrive then. Existing consumers continue.
//
// Thread safety: owned by one shard.
class QueueHandle {
 public:
  virtual ~QueueHandle() = default;

  virtual const std::shared_ptr<const cluster::Queue>& queue() const = 0;
  virtual bool IsGone() const = 0;
  virtual StreamHandle* AsStream() { return nullptr; }  // Null unless the queue is a stream.

  // Returns false if the queue has no room; OnRoom() follows. Moves the contents out of the
  // arguments only if it accepts the message. `publisher` may be null if the outcome is not needed.
  virtual bool Publish(QueuePublisher* publisher, PublishTicket ticket, queue::NewMessage&& message,
                       base::BytesChain&& content) = 0;
  // Call after Publish() has accepted a message that may wait briefly for further ones.
  virtual void LetWait(replication::WaitPlace /*place*/) {}
  // Starts a batch: messages until EndBatch() are published as one log entry, if they fit, so a
  // crash loses all of them or none. Returns false if the queue has no room; OnRoom() follows.
  // Within a batch, Publish() always has room.
  virtual bool BeginBatch(QueuePublisher* publisher) = 0;
  virtual void EndBatch() = 0;
  // Call before the publisher is destroyed: it is not called any more.
  virtual void Forget(QueuePublisher* publisher) = 0;

  // Adds a consumer and returns its number, which is valid until OnEnd(). Settle() accepts it later
  // too.
  virtual replication::ConsumerNumber Consume(QueueConsumer* consumer,
                                              const replication::ConsumerOptions& options) = 0;
  // Stops deliveries; OnEnd(kCancelled) follows.
  virtual void Cancel(replication::ConsumerNumber consumer) = 0;
  // Cancels the consumer without further calls. Use it before the consumer is destroyed.
  virtual void Abandon(replication::ConsumerNumber consumer) = 0;
  // Call after the messages of a single active consumer were settled, and directly before Cancel()
  // or Abandon(). The queue takes back those that are on their way before it serves the successor.
  virtual void HandOver(replication::ConsumerNumber /*consumer*/) {}
  // Marks the end of the consumer as caused by its node; see queue::CancelConsumer::is_interrupted.
  virtual void Interrupt(replication::ConsumerNumber /*consumer*/) {}
  // For consumers without prefetch: permits `credit` more messages.
  virtual void Grant(replication::ConsumerNumber consumer, uint32_t credit) = 0;
  // Grants `credit`, lets the queue use all of the consumer's credit for the messages that it has
  // now, and withdraws the rest. OnDrained() follows.
  virtual void Drain(replication::ConsumerNumber consumer, uint32_t credit) = 0;

  // Requests one message. Unless `auto_settle` is set, settle it with consumer number 0. With
  // `auto_settle`, the getter receives the message only after the queue has removed it. If the
  // queue fails during the removal, the request fails, and the message may be lost.
  virtual void Get(QueueGetter* getter, bool auto_settle) = 0;
  // Call before the getter is destroyed. Messages that arrive later return to the queue.
  virtual void Forget(QueueGetter* getter) = 0;

  // Acknowledges, rejects or requeues messages. Returns false if the consumer no longer holds
  // some of them, or the queue is unreachable. Those messages are ignored.
  virtual bool Settle(replication::ConsumerNumber consumer, queue::Verdict verdict,
                      queue::KeyRange keys) = 0;
  // Like Settle(). A stream never delivers a message again, so it ignores the modification.
  virtual bool Modify(replication::ConsumerNumber consumer, queue::Verdict verdict,
                      queue::KeyRange keys, const Modification& /*modification*/) {
    return Settle(consumer, verdict, keys);
  }
};

// The result of QueueHandles::CatchUp().
enum class CaughtUp : uint8_t {
  kExecuted,    // The queue has executed all earlier commands.
  kLost,        // The queue will never execute some of them.
  kLeaderless,  // The queue has had no leader for too long. It may execute them later.
};

// All handles of a shard. Thread safety: owned by the shard.
class QueueHandles {
 public:
  virtual ~QueueHandles() = default;
  // Returns the handle to the queue, and opens it if necessary. The handle stays open while a
  // pointer to it exists, and for QueueHandleConfig::idle_max after that. `queue` identifies the
  // queue, because a new queue may have the same name.
  virtual std::shared_ptr<QueueHandle> Open(const std::shared_ptr<const cluster::Queue>& queue) = 0;
  // Calls `then` when the result for all earlier commands of these handles is known. Without
  // earlier commands, that is immediately.
  using CaughtUpFn = absl::AnyInvocable<void(CaughtUp result)>;
  virtual void CatchUp(cluster::GroupId group, CaughtUpFn then) = 0;
  // Acknowledgements may wait for further commands. Sends those for this queue in this turn.
  virtual void SendSettlements(cluster::GroupId /*group*/) {}
};

}  // namespace warren::broker
