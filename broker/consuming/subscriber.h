// Subscriber: the consumers and unacknowledged messages of a client.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"

#include "amqp/types.h"
#include "base/monotonic_time.h"
#include "broker/consuming/channel_prefetch.h"
#include "broker/consuming/consumer.h"
#include "broker/consuming/unacked_deliveries.h"
#include "broker/ports/metrics.h"
#include "broker/ports/queue_handle.h"
#include "broker/ports/rows.h"

namespace warren::broker {

// Grants credit to consumers while the client reads, assigns delivery tags, and returns
// unacknowledged messages to their queues when the client disconnects. Independent of the protocol:
// its Listener sends the messages.
//
// Thread safety: its shard only.
class Subscriber {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Returns whether the client reads its messages. Otherwise consumers get no further credit.
    virtual bool TakesMessages() const = 0;
    // Returns whether all nodes understand verdicts such as queue::Verdict::kFailWithCredit.
    virtual bool SupportsReturnsWithCredit() const { return true; }
    // The queue has accepted the consumer.
    virtual void OnStarted(const Consumer& consumer) = 0;
    // Sends messages to the client. The first one has the tag `first`, the others follow
    // consecutively.
    virtual void OnDelivered(const Consumer& consumer, amqp::DeliveryTag first,
                             std::span<const replication::DeliveredMessage> messages) = 0;
    // See QueueConsumer::OnSkipped().
    virtual void OnSkipped(uint64_t /*first_offset*/, uint64_t /*messages*/) {}
    // The consumer has been removed. The reference is valid until ForgetEnded().
    virtual void OnEnded(const Consumer& consumer, ConsumerEnd why) = 0;
    // The handle of this queue has received acknowledgements, which may wait there.
    virtual void OnAcknowledged(const cluster::Queue& /*queue*/) {}
    // A queue did not execute a settlement, because it had already taken the messages back.
    virtual void OnSettledTooLate(const cluster::Queue& queue) = 0;
    // The client must call ForgetEnded(), SendSettlement() and GrantCredit() at the end of this
    // turn.
    virtual void FlushLater() = 0;
    virtual base::MonotonicTime Now() const = 0;
  };

  // Both pointers must outlive it.
  Subscriber(Listener* listener, Counters* counters) : listener_(listener), counters_(counters) {}
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  // ---- Consumers

  const Consumers& consumers() const { return consumers_; }
  Consumer* Find(std::string_view tag) const;      // Returns null if there is none.
  std::vector<ConsumerProgress> Progress() const;  // In the order of consumers().
  // Listener::OnStarted() or OnEnded() follows. Requires: no consumer has this tag.
  void Add(std::shared_ptr<QueueHandle> handle, Consumer::Options options);
  // Ends a consumer on behalf of the broker. The client can still settle its messages.
  void Revoke(Consumer& consumer);
  // Ends a consumer and returns its messages to the queue. The client can still settle them, which
  // has no effect. Does not call Listener::OnEnded(); the consumer is valid until ForgetEnded().
  void Evict(Consumer& consumer);
  // Call before Consumer::Cancel() if the client leaves. A consumer of a queue with a single active
  // consumer returns its messages, so that the next one gets them before newer ones.
  void PrepareHandOver(const Consumer& consumer);

  // Maximum number of unacknowledged messages of all consumers together; 0: no limit.
  uint32_t limit() const { return prefetch_.limit(); }
  void SetLimit(uint32_t messages);
  void GrantCredit();
  void ForgetEnded() { ended_.clear(); }

  // ---- Messages

  uint64_t unacknowledged() const { return unacked_.size(); }
  amqp::DeliveryTag NextTag() { return amqp::DeliveryTag(++last_tag_); }
  // Records a message that was sent to the client without a consumer. The client should settle it
  // before `deadline`, if there is one.
  void Hold(amqp::DeliveryTag tag, const std::shared_ptr<Holder>& holder, queue::OrderKey key,
            std::optional<base::MonotonicTime> deadline);
  // Returns the earliest deadline of the messages that are held without a consumer. Takes linear
  // time.
  std::optional<base::MonotonicTime> NextDeadline() const;
  // The client settles one message, or all up to `tag` (0: all). Calls fn(const UnsettledRun&) for
  // each run of them. Returns false if there is no such message.
  template <typename Fn>
  bool Take(amqp::DeliveryTag tag, bool multiple, Fn fn) {
    return unacked_.Settle(tag, multiple, [&](const UnsettledRun& run) {
      DropDeadlines(run);  // In a transaction, the settlement follows later.
      fn(run);
    });
  }
  // Reverts Take() when a transaction is rolled back.
  void PutBack(const UnsettledRun& run) { unacked_.PutBack(run); }
  // Sends the settlement to the queue, immediately or in SendSettlement().
  void Settle(const UnsettledRun& run, queue::Verdict verdict,
              const Modification& modification = {});
  void SendSettlement();
  // Returns all messages to their queues, which deliver them again. `verdict` is kReturn or kFail.
  void Recover(queue::Verdict verdict);

  // Ends all consumers and returns all messages. No calls to the client follow.
  void Stop();

  // ---- For its consumers

  void OnStarted(Consumer& consumer);
  void OnDelivered(Consumer& consumer, std::span<const replication::DeliveredMessage> messages);
  void OnSkipped(uint64_t first_offset, uint64_t messages) {
    listener_->OnSkipped(first_offset, messages);
  }
  void OnEnded(Consumer& consumer, ConsumerEnd why);
  void FlushLater() { listener_->FlushLater(); }
  base::MonotonicTime Now() const { return listener_->Now(); }
  // Returns how many of `wanted` further messages the prefetch limits permit for the consumer.
  uint32_t CreditFor(const Consumer& consumer, uint32_t wanted) const;

 private:
  bool Remove(const Consumer& consumer);  // Returns false if it was removed before.
  // Like QueueHandle::Settle(). Requires: NoLongerHeld() was called.
  bool SettleInQueue(const Holder& holder, queue::Verdict verdict, queue::KeyRange keys,
                     const Modification& modification = {});
  Consumer* FindConsumerForCredit(const Holder& holder, uint64_t messages) const;
  void NoLongerHeld(const UnsettledRun& run);
  void DropDeadlines(const UnsettledRun& run);

  Listener* const listener_;
  Counters* const counters_;
  Consumers consumers_;
  ChannelPrefetch prefetch_{&consumers_};
  std::vector<std::unique_ptr<Consumer>> ended_;  // Some may currently be calling this object.
  uint64_t last_tag_ = 0;
  UnackedDeliveries unacked_;
  absl::btree_map<uint64_t, base::MonotonicTime> deadlines_;  // By delivery tag; see Hold().
  // Settled by the client and not sent to the queue yet. Without a holder: none.
  UnsettledRun settled_;
  queue::Verdict settled_as_ = queue::Verdict::kSettle;
  std::unique_ptr<Modification> settled_with_;  // Null: none.
};

}  // namespace warren::broker
