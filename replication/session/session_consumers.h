// SessionConsumers: a session's consumers and the messages that they hold.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"

#include "base/containers/interval_set.h"
#include "queue/command.h"
#include "replication/protocol/message.h"

namespace warren::replication {

// The session's view of a consumer. Consumer 0 stands for the session itself, for messages received
// with Get.
struct BookedConsumer {
  bool auto_settle = false;
  uint32_t prefetch = 0;
  std::optional<queue::Span> timeout;  // Overrides the queue's timeout.
  SessionNumber attach;                // Number of the command that attaches it.
  SessionNumber cancel;                // Number of the command that cancels it; 0: none.
  SessionNumber drain;     // Number of the last drain command without an answer; 0: none.
  bool attached = false;   // The client knows that it is attached.
  bool cancelled = false;  // The client knows that it is cancelled.
  bool active = false;     // For queues with a single active consumer.
  // Without prefetch: credit that was granted and not used, as far as known.
  uint64_t credit_left = 0;

  base::IntervalSet held;  // Delivered, and not known to be removed.
  // The part of `held` that the client has settled; the queue may not have executed this yet.
  base::IntervalSet settling;
  base::IntervalSet returning;  // The part of `settling` with a verdict that allows redelivery.
  // Keys that the queue will redeliver unnecessarily, because they were omitted from Present().
  base::IntervalSet unwanted;
};

// Session and queue both record which messages the session holds. When it attaches, messages
// recorded only by the queue are redelivered, and those recorded only by the session are removed.
//
// A settled message counts as held until the queue has executed the settlement: before that, it
// still belongs to the session. Returned messages are an exception and are omitted from Present().
// The queue may have executed the return and delivered the message to this session again; then it
// must be redelivered. If the queue has not executed the return yet, it redelivers the message
// unnecessarily, and Deliver() drops it.
//
// Thread safety: a plain value.
class SessionConsumers {
 public:
  SessionConsumers();

  BookedConsumer* Find(ConsumerNumber number);
  BookedConsumer& Add(ConsumerNumber number);
  void EraseIfIdle(ConsumerNumber number);  // Removes a cancelled consumer that holds no messages.
  const absl::btree_map<ConsumerNumber, BookedConsumer>& all() const { return all_; }

  // Call when the session has attached with the last result of Present(), after the executed
  // commands were processed. Returns the number of messages for consumer 0 that will be redelivered
  // unnecessarily.
  uint64_t Attached();

  // Records delivered messages, and removes those from `messages` that the client already has.
  void Deliver(ConsumerNumber number, bool again, std::vector<DeliveredMessage>& messages);

  // Settles the messages of `wanted` that are held and not settled yet: appends them to `out`, or
  // extends its last settlement. Returns false if `wanted` also contains other messages.
  bool Settle(const queue::Settlement& wanted, std::vector<queue::Settlement>& out);
  // Call when the queue has executed the settlements.
  void Settled(const std::vector<queue::Settlement>& settlements);

  // Removes messages that are no longer held. Calls `tell` with those that the client has not
  // settled.
  void Lose(ConsumerNumber number, queue::KeyRange keys,
            absl::FunctionRef<void(queue::KeyRange)> tell);
  // Removes all messages of the consumer, without an event.
  void LoseAll(BookedConsumer& consumer);
  // Number of settled messages that the queue took back before it executed the settlement.
  uint64_t lost_settlements() const { return lost_settlements_; }

  // Returns the held messages for AttachSession, without returned ones.
  std::vector<queue::HeldKeys> Present();

 private:
  // Requires: all messages are held, and none is settled.
  static void SettleRun(BookedConsumer& consumer, const queue::Settlement& part,
                        std::vector<queue::Settlement>& out);

  absl::btree_map<ConsumerNumber, BookedConsumer> all_;
  uint64_t lost_settlements_ = 0;
};

}  // namespace warren::replication
