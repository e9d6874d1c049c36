// QueueHold: keeps the source of a link from deleting an auto-delete queue.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "amqp/client/channel.h"
#include "base/callback.h"
#include "base/monotonic_time.h"
#include "links/command_channel.h"
#include "links/link_logic.h"

namespace warren::federation {

// Has a consumer on the queue that receives no messages.
//
// Warren has an argument for that. For RabbitMQ, the consumer's channel has a prefetch count of 1
// for all its consumers, which is used up by a message from a temporary queue. The channel is
// replaced before RabbitMQ's consumer timeout would close it. It has its own connection, because
// RabbitMQ stops reading from a publisher during an alarm.
//
// RabbitMQ deletes the queue when the hold ends as its last consumer. So a queue without consumers
// is not held, and the link should empty the queue as soon as is_last().
//
// Threads: the links' thread. Must live until the connections are closed.
class QueueHold {
 public:
  enum class When : uint8_t { kConsumed, kAlways };
  // `link_consumes` returns whether the source may count another consumer of the same link.
  QueueHold(links::LinkRun* run, std::string queue, std::string consumer_tag, When when,
            std::function<bool()> link_consumes);

  void Tick();  // Call at least once a second.
  void LookSoon() { next_look_ = {}; }
  void ForgetUnused();  // is_unused() is false until a new look has its answer.
  // Returns false until the queue is held, is known to need no hold, or Problem() has a text.
  bool IsSettled() const { return is_settled_ || !Problem().empty(); }
  bool is_last() const { return is_last_; }
  bool is_unused() const { return is_unused_; }  // The queue is known to have no consumer at all.
  // Returns true if the source deletes the queue when the hold ends as its last consumer.
  bool can_delete() const { return !is_warren_ && channel_ != nullptr; }
  std::string Problem() const;

  struct Count {
    uint64_t messages = 0;    // That are ready.
    uint32_t consumers = 0;   // Without the one that takes the link's messages.
    bool has_others = false;  // Not all of these consumers can belong to this hold.
  };
  // Asks the source. Returns false if an earlier look is in the way. `counted` is not called if a
  // later look is answered first, or if the link fails.
  bool Look(base::Callback<void(const Count&)> counted);
  void Release();  // Do not call Tick() afterwards.

 private:
  using Channel = amqp::client::Channel;
  void Attach();
  void UsePrefetchUp();
  void Consume();
  void OnClosed(const Channel* channel, const absl::Status& why);

  links::LinkRun* const run_;
  const std::string queue_;
  const std::string consumer_tag_;
  const When when_;
  const std::function<bool()> link_consumes_;
  const bool is_warren_;
  links::CommandChannel commands_;
  // On the hold's connection. A link whose destination is full may not read the other one.
  links::CommandChannel spare_commands_;
  base::MonotonicTime asked_at_;  // With commands_.
  uint64_t looks_ = 0;
  uint64_t answered_look_ = 0;
  std::shared_ptr<Channel> channel_;  // Has the consumer.
  std::shared_ptr<Channel> next_;     // Is being set up.
  std::optional<base::MonotonicTime> attaching_since_;
  base::MonotonicTime next_look_;
  base::MonotonicTime renew_at_;
  bool is_doubled_ = false;  // The source may count a consumer and its replacement.
  bool is_settled_ = false;
  bool is_last_ = false;
  bool is_unused_ = false;
  std::string error_;
};

}  // namespace warren::federation
