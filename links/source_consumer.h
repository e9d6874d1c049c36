#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "amqp/client/channel.h"
#include "base/callback.h"
#include "base/containers/interval_set.h"
#include "links/link_logic.h"

namespace warren::links {

bool IsSourceRabbitMq3(const LinkRun& run);

// Takes messages from the source queue of a link, and acknowledges them.
//
// A quorum queue drops a message that was returned too often, so the consumer avoids returns:
//  - A Warren source is told that the consumer is a link. It does not count the returns.
//  - From other sources it takes one message at a time after a failure, until the destination has
//    accepted one that was not returned often. It then replaces its consumer by one with the full
//    prefetch count.
//  - With `messages_max`, the source is never allowed to send more. Each acknowledgement allows
//    another delivery, so the last acknowledgements wait until the consumer is cancelled.
//
// A cancel makes a quorum queue of RabbitMQ take back the deliveries that are on their way, and
// reorder them. So with `is_quorum_queue`, the acknowledgements wait before the consumer ends. It
// is cancelled if that uses up its prefetch count. Otherwise its channel is replaced when it is
// idle.
//
// Fails the link if the source cancels the consumer or closes the channel; but see OnClosed().
class SourceConsumer {
 public:
  struct Options {
    amqp::client::ConsumeSpec consumer{};
    uint16_t prefetch = 1;
    std::optional<uint64_t> messages_max{};
    // The assumed delivery limit of a source that counts returns. 0: it has none.
    uint32_t delivery_limit = 0;
    // Uses basic.get, because a broker deletes an auto-delete queue when its consumer ends.
    bool uses_get = false;
    bool is_quorum_queue = false;  // The source queue is known to be one.
    bool reads_by_offset = false;  // It is known to be a stream.
    // For a single active consumer at RabbitMQ. After a cancel, the next consumer would get newer
    // messages before this one has moved its own, and a classic queue of RabbitMQ 3 would crash.
    // So its channel is replaced. At a quorum queue it may also be cancelled when it is idle.
    bool must_not_cancel = false;
    bool has_siblings = false;  // Other workers consume the queue, and stop at the same time.
    // The exchange that the queue is bound to, if the link has bound it.
    std::string exchange{};
    // For a consumer that begins during SetSharing().
    std::optional<int64_t> sharing_priority{};
    // If both ends can, a message of AMQP 1.0 moves with its sections; see broker::kSectionsHeader.
    bool keeps_sections = true;
  };
  struct Events {
    base::Callback<void(const amqp::client::DeliveryView&)> delivered;
    base::Callback<void()> changed;  // The source has answered a request. Call Update() again.
  };

  SourceConsumer(LinkRun* run, Options options, std::shared_ptr<amqp::client::Channel> channel,
                 Events events);
  SourceConsumer(const SourceConsumer&) = delete;
  SourceConsumer& operator=(const SourceConsumer&) = delete;

  enum class Demand : uint8_t {
    kNone,  // Cancel the consumer.
    // Cancel the consumer as soon as no delivery is on its way, or after a second.
    // Acknowledgements wait until then.
    kEnd,
    kKeep,  // Keep a consumer that exists, but start none.
    // Keep a consumer that exists, even at `messages_max`. The last acknowledgements then wait only
    // until the next Tick(). The deliveries that they allow return when the link ends.
    kStay,
    kTake,
  };
  // Sends acknowledgements, and starts, replaces or cancels the consumer.
  void Update(Demand demand);
  // For `uses_get`: consumes nevertheless, while another consumer keeps the queue.
  void SetQueueKept(bool is_kept) { is_queue_kept_ = is_kept; }
  // While this is set, the consumer does not evict that of an earlier run from a Warren source.
  void SetSharing(bool shares) { shares_ = shares; }
  // Call if a consumer with a higher priority gets all new messages. A cancel is then harmless.
  void OnOvertaken() { is_overtaken_ = true; }
  void SetPrefetch(uint16_t prefetch);  // Update() then replaces the consumer.
  void Tick();                          // Call once a second.
  // Update() then starts a consumer with an unused prefetch count, and cancels this one.
  void Renew() { must_renew_ = true; }
  // The message is acknowledged by one of the next calls of Update().
  void Settle(amqp::DeliveryTag tag);
  void Reject(amqp::DeliveryTag tag);
  void Fail(const absl::Status& why);  // Fails the link. NOT_FOUND means that the queue is gone.

  bool CountsReturns() const;  // The source does, and drops a message at its delivery limit.
  // Returns true if a message of this attempt would have used half of the delivery limit after
  // another return.
  bool WouldSeeManyReturns() const { return AreMany(run_->memory().most_returns + 1); }
  // Returns true if the latest message has used half of the delivery limit. Those behind it have
  // probably been returned as often.
  bool SeesManyReturns() const { return sees_many_returns_; }
  // Returns true if a stop must begin with Demand::kEnd. Otherwise the source would send further
  // messages, and count their return, which brings them close to the limit.
  bool MustEndBeforeStop() const;
  bool is_warren() const { return is_warren_; }
  bool KeepsStreamPositions() const;  // The source does, for this link.
  // Returns true if acknowledgements wait before the consumer ends.
  bool EndsQuietly() const {
    return (!is_warren_ && options_.is_quorum_queue) || options_.must_not_cancel;
  }
  // Returns true while messages are taken with basic.get.
  bool Polls() const {
    return options_.uses_get && (!is_queue_kept_ || settled_ < tags_.of_earlier_channels);
  }
  bool is_consuming() const { return !tag_.empty(); }
  bool is_changing() const { return is_changing_; }
  // Returns true if the source cancels the consumer when Options::exchange is deleted.
  bool WatchesExchange() const { return is_warren_ && is_consuming(); }
  // Returns the bindings that the source has reported as removed since the last call, without their
  // kinds and arguments. Only Warren reports them; see broker::kBindingReportCode.
  std::vector<amqp::client::BindingSpec> TakeRemovedBindings() {
    return std::exchange(removed_, {});
  }
  // Returns true if the source sends nothing until the one message of a probe is settled.
  bool WaitsForProbe() const { return is_probing_ && MustProbe() && IsFull(); }
  // Returns why a stream delivers nothing; empty if nothing is wrong.
  std::string StreamProblem() const;
  bool IsDone() const { return settled_ == options_.messages_max && tags_.settled.empty(); }
  bool IsIdle() const { return gets_.unanswered == 0 && taken_ == settled_; }
  bool IsFull() const { return is_consuming() && taken_ >= granted_; }
  uint64_t taken() const { return taken_; }
  uint64_t settled() const { return settled_; }
  const Options& options() const { return options_; }

 private:
  bool Acknowledges() const { return options_.consumer.ack == amqp::client::AckMode::kManual; }
  bool AreMany(int64_t returns) const {
    return CountsReturns() && returns >= (options_.delivery_limit + 1) / 2;
  }
  NearLimit::Risk RiskOf(int64_t returns) const;
  void OnStreamFound();
  void BeginPosition();
  bool IsAmqp10() const;  // The source speaks it.
  bool AsksForKnownMessage() const;
  void AddPosition(amqp::Table* arguments);
  bool MayCancel() const;
  bool MustProbe() const;
  uint16_t WantedPrefetch() const { return MustProbe() ? 1 : options_.prefetch; }
  uint64_t Ungranted() const;
  void Attach(std::shared_ptr<amqp::client::Channel> channel);
  void OnClosed(const absl::Status& why);
  void OpenNextChannel();
  bool MustEnd(Demand demand) const;
  void EndConsumer();
  void CancelWhenQuiet();
  void Consume();
  void OnConsuming();
  void Cancel(const std::string& tag);
  void OnChanged();
  void GetMore();
  void OnDelivery(amqp::client::DeliveryView message);
  void NoteProbe(const amqp::client::DeliveryView& message);
  void AskWhetherOffsetsApply();
  bool NoteOffset(const amqp::client::DeliveryView& message);
  void ReportGap(int64_t first, int64_t messages, std::string_view why);
  void OnReport(const amqp::client::ReturnedView& report);
  amqp::DeliveryTag OnChannel(uint64_t tag) const {
    return amqp::DeliveryTag(tag - tags_.of_earlier_channels);
  }
  void Acknowledge();

  LinkRun* const run_;
  Options options_;
  std::shared_ptr<amqp::client::Channel> channel_;
  Events events_;
  const bool is_warren_;
  const bool is_version_3_;

  std::string tag_;          // Of the consumer. Empty if there is none.
  bool is_probing_ = false;  // The consumer takes one message at a time.
  bool shares_ = false;
  bool began_sharing_ = false;  // Such a consumer is replaced, so that a later run can evict it.
  bool must_renew_ = false;
  bool gets_sections_ = false;
  bool is_queue_kept_ = false;
  bool is_changing_ = false;  // basic.consume or basic.cancel has no answer yet.
  bool is_outdated_ = false;  // The consumer began before the prefetch count changed.
  bool is_stuck_ = false;     // Acknowledgements wait, and no further message arrives.

  struct Stream {  // What this attempt knows about the type of the source.
    bool is_reported = false;
    // These three are for a source that is not known to be a stream; see NoteProbe().
    enum class Offsets : uint8_t { kUnknown, kAsked, kAccepted, kRefused };
    Offsets offsets = Offsets::kUnknown;
    int64_t after_probe = 0;
    std::shared_ptr<amqp::client::Channel> trial;
  };
  Stream stream_;

  struct Look {  // Asks the queue whether deliveries are on their way.
    bool is_pending = false;
    bool was_quiet = false;  // None has arrived during the look that has just ended.
    uint32_t empty = 0;      // In a row; see CancelWhenQuiet().
    std::optional<base::MonotonicTime> cancel_at;
  };
  Look look_;
  bool is_overtaken_ = false;

  bool sees_many_returns_ = false;
  bool has_seen_few_returns_ = false;
  std::vector<amqp::client::BindingSpec> removed_;

  struct Tags {  // Delivery tags.
    base::IntervalSet unacknowledged;
    base::IntervalSet settled;  // The part of them that may be acknowledged.
    uint64_t last = 0;
    uint64_t of_earlier_consumers = 0;  // The last one.
    uint64_t of_earlier_channels = 0;   // The last one. Later tags continue from it.
  };
  Tags tags_;
  uint64_t granted_ = 0;  // The source may have sent this many messages in all.
  uint64_t taken_ = 0;
  uint64_t taken_at_tick_ = 0;
  uint32_t consuming_ticks_ = 0;
  uint64_t settled_ = 0;
  base::MonotonicTime acknowledged_at_;

  struct Gets {
    uint64_t unanswered = 0;
    uint64_t ready = 0;  // In the queue, according to the latest answer.
    base::MonotonicTime next_at;
  };
  Gets gets_;
};

}  // namespace warren::links
