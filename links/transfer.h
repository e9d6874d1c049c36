#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"

#include "base/containers/ring.h"
#include "cluster/parameters/link_control.h"
#include "links/command_channel.h"
#include "links/isolated_messages.h"
#include "links/link_logic.h"
#include "links/link_status.h"
#include "links/message_sink.h"
#include "links/rate_limit.h"
#include "links/return_watch.h"
#include "links/source_consumer.h"

namespace warren::links {

// Moves the messages of a link from a queue to a sink. All kinds of links use it.
//
//   SourceConsumer --> waiting --rate limit--> MessageSink --refused--> IsolatedMessages
//         ^---------------- settled ----------------'-------------------------'
//
// Starts to consume only when the sink is open. When the destination fails later, the transfer
// keeps its messages and its consumer, so the source sees no returns.
//
// If the source has returned a message almost as often as it allows, the next attempt of the link
// does not consume. It sends copies instead, until the destination accepts them; see NearLimit.
//
// Threads: the links' thread. Must live until the connections are closed, so the LinkLogic owns it.
class Transfer {
 public:
  enum class WhenEmpty : uint8_t { kContinue, kFinish, kDeleteQueue };
  struct Options {
    // The transfer sets the consumer's ack mode, and adapts the prefetch count: PrefetchFor().
    SourceConsumer::Options source{};
    cluster::LinkAckMode ack_mode = cluster::LinkAckMode::kOnConfirm;
    uint32_t rate_limit = 0;       // In messages per second; 0: none.
    std::string refused_queue{};   // See IsolatedMessages.
    bool rejects_refused = false;  // Without that queue: reject them instead of holding them.
    WhenEmpty when_empty = WhenEmpty::kContinue;
    bool source_expires = false;          // If true, the transfer consumes before the sink is open.
    bool is_wanted = true;                // See SetWanted().
    std::function<void()> on_accepted{};  // The destination has a further message. May be null.
  };
  using MakeSink = absl::FunctionRef<std::unique_ptr<MessageSink>(MessageSink::Events)>;

  // `channel`: at the source. `run` must outlive the transfer.
  Transfer(LinkRun* run, Options options, std::shared_ptr<amqp::client::Channel> channel,
           MakeSink make_sink);
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // ---- For the LinkLogic

  void Start();
  // While this is false, the transfer takes no further messages, but forwards those that it has.
  void SetWanted(bool is_wanted);
  // Cancels the consumer for a moment if the count changes.
  void SetPrefetch(uint16_t count) { source_.SetPrefetch(PrefetchFor(options_.rate_limit, count)); }
  // Returns true when the link should send its bindings again. They can be removed, or lost with
  // the source exchange, and only Warren reports that. Call about once a second.
  bool IsRebindDue();
  // See SourceConsumer. Returns none while the link stops: its successor may have removed them.
  std::vector<amqp::client::BindingSpec> TakeRemovedBindings();
  const SourceConsumer& source() const { return source_; }
  uint32_t other_consumers() const { return other_consumers_; }  // At the latest count.

  // ---- For the LinkRun

  // While an earlier run still reads the source, this one sends nothing. See also ReturnWatch.
  void SetSharing(bool shares);
  void OnHandover() { is_handing_over_ = true; }  // To a later run.
  void SetQueueKept(bool is_kept) { source_.SetQueueKept(is_kept); }
  void OnOvertaken() { source_.OnOvertaken(); }
  void RetryDestination() { sink_->Open(); }
  // Sends nothing more. Calls `drained` when the messages that were sent are acknowledged. Near a
  // delivery limit, it first ends the consumer: each acknowledgement would cause another delivery,
  // which the source would take back.
  void Drain(base::Callback<void()> drained);
  // Returns true if further stops of the link could use up the delivery limit of its messages.
  // A migration avoids that by itself, without duplicates; see federation::MoveStop.
  bool IsEndangeredByStops() const {
    return held_.messages > 0 && source_.WouldSeeManyReturns() && !options_.source.is_quorum_queue;
  }
  bool AwaitsAnswers() const { return sink_->AwaitsAnswers(); }
  // Returns why messages do not flow, or an empty text.
  std::string Problem() const;
  void Describe(LinkStatus* status) const;

 private:
  MessageSink::Events SinkEvents();
  void Hold(const amqp::client::DeliveryView& message);
  void OnSettled(const HeldMessage& message, MessageSink::Fate fate);
  void OnRefused(HeldMessage message, const std::string& why);
  void OnSinkFailed(const absl::Status& why);
  void Settle(const HeldMessage& message);
  void Release(const HeldMessage& message);
  void StopSending();
  void Update();
  SourceConsumer::Demand DemandOnSource() const;
  bool AwaitsEarlierRun();
  void SendWaiting();
  void Tick();
  void OnCounted(const amqp::client::Reply& queue);

  LinkRun* const run_;
  const Options options_;
  const base::MonotonicTime created_;
  SourceConsumer source_;
  IsolatedMessages isolated_;
  const std::unique_ptr<MessageSink> sink_;
  CommandChannel commands_;
  const std::unique_ptr<Timer> tick_;
  const std::unique_ptr<Timer> pace_;
  std::optional<RateLimit> limit_;

  base::Ring<HeldMessage> returned_;  // By an earlier run.
  base::Ring<HeldMessage> waiting_;
  struct Held {  // In all places.
    size_t messages = 0;
    size_t bytes = 0;
    size_t copies = 0;  // The messages from NearLimit::Resend().
  };
  Held held_;

  bool is_wanted_;
  bool is_open_ = false;      // The sink.
  bool is_doubted_ = false;   // The sink has failed, and has not answered for a message since.
  bool is_reported_ = false;  // As working.
  bool is_updating_ = false;
  bool ends_consumer_ = false;                    // The first step of Drain().
  std::optional<base::MonotonicTime> return_at_;  // Until then, siblings would get the messages.
  bool is_draining_ = false;
  base::Callback<void()> drained_;

  bool shares_ = false;
  bool is_handing_over_ = false;
  ReturnWatch returns_;

  base::MonotonicTime next_count_;
  uint32_t other_consumers_ = 0;
  std::optional<uint64_t> taken_when_empty_;  // If the queue was empty at the latest count.
  base::MonotonicTime rebound_at_;
  bool was_exchange_watched_ = false;  // At that time.
};

}  // namespace warren::links
