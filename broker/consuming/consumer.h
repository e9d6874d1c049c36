#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/container/btree_map.h"

#include "amqp/packed_table.h"
#include "broker/consuming/unacked_deliveries.h"
#include "broker/ports/queue_handle.h"
#include "queue/command.h"

namespace warren::broker {

class QuotaCharge;
class Subscriber;

// A consumer of a client: forwards the messages of its queue, and grants credit as the client's
// socket accepts data.
//
// The queue sends only as many messages as the consumer has credit for. Credit is granted in steps
// of about kCreditBytes of messages, never beyond the prefetch limit, and not while the connection
// has much unsent data. So a client that does not read gets only a small part of a backlog, even if
// its prefetch limit is large. If messages are much larger than the previous ones, the queue stops
// after queue::kBytesPerGrantMax and continues with the next grant.
//
// If all consumers of the channel have a common limit, ChannelPrefetch grants the credit.
//
// Thread safety: its shard only.
class Consumer final : public QueueConsumer {
 public:
  struct Options {
    std::string tag;
    bool no_ack = false;
    bool exclusive = false;
    int32_t priority = 0;
    uint32_t prefetch = 0;
    std::optional<queue::Span> timeout;
    bool wants_positions = false;  // See broker/messages/message_position.h.
    bool wants_sections = false;   // See broker/messages/sections.h.
    std::optional<queue::LinkClaim> link;
    bool is_idle = false;                 // The consumer gets no credit; see kLinkIdleArgument.
    std::optional<std::string> exchange;  // The consumer ends when this exchange is deleted.
    amqp::PackedTable arguments;          // As received, for operators.
    std::shared_ptr<const StreamSelection> selection;  // Only for streams.
    std::shared_ptr<const QuotaCharge> memory = nullptr;
    // The client gives credit of its own; see Allow(). With `no_ack`, the protocol settles each
    // message as queue::Verdict::kSent, so that it can return those for which the credit was
    // withdrawn.
    bool has_client_credit = false;

    bool holds_messages() const { return !no_ack || has_client_credit; }
  };
  Consumer(Subscriber* subscriber, std::shared_ptr<QueueHandle> handle, Options options);
  ~Consumer() override;

  void Start();
  void Cancel();
  void Interrupt();  // The end of the consumer will not delete its queue at once.
  // Grants more credit, if the consumer needs it and the prefetch limits permit it.
  void GrantMore();
  void NoteGranted(uint32_t credit);  // Records credit that was sent to the queue.
  bool WantsCredit() const {
    return (outstanding_ <= window_ / 2 || HasUsedBytes()) && MayBeGranted();
  }
  // Returns whether the queue has used at least half of its size limit per grant. It may then have
  // stopped although credit is left.
  bool HasUsedBytes() const {
    return outstanding_ > 0 && received_bytes_ >= queue::kBytesPerGrantMax / 2;
  }
  uint32_t outstanding() const { return outstanding_; }

  // ---- With Options::has_client_credit

  // Sets how many further messages the client wants, including those that are on their way. If it
  // is lowered, more may arrive until credit() is kStanding again.
  void Allow(uint32_t messages);
  uint32_t allowance() const { return allowance_; }
  // Returns when the allowance has last ended otherwise than by deliveries; nullopt if there is
  // one.
  std::optional<base::MonotonicTime> WithoutCreditSince() const {
    return options_.has_client_credit && allowance_ == 0 && MayBeGranted()
               ? std::optional(allowed_at_)
               : std::nullopt;
  }
  // Like Request(), and ends the allowance. Returns false if standing credit must be withdrawn
  // first; call it again when MayBeGranted(). Requires: MayBeGranted(), and `messages` > 0.
  bool Drain(uint32_t messages);

  // ---- For ChannelPrefetch

  enum class Credit : uint8_t {
    kStanding,  // The queue may use the credit at any time.
    // The queue uses the credit immediately or not at all; OnDrained() ends this state.
    kRequested,
    kExceeded,  // The limit was exceeded: messages return to the queue until OnDrained().
  };
  Credit credit() const { return credit_; }
  // At the last request, the queue had fewer messages than requested, and has sent none since.
  bool queue_was_empty() const { return queue_was_empty_; }
  bool MayBeGranted() const {
    return started_ && !ended_ && !is_cancelled_ && credit_ == Credit::kStanding;
  }
  // Requests at most `messages` of the messages that the queue has now. Returns the requested
  // number. Requires: MayBeGranted(), and no outstanding credit.
  uint32_t Request(uint32_t messages);
  // Withdraws standing credit. Messages that were already sent still arrive.
  void WithdrawCredit();
  // Returns messages that exceed the limit and were not sent to the client.
  void ReturnExcess(std::span<const replication::DeliveredMessage> messages);

  const std::string& tag() const { return options_.tag; }
  const Options& options() const { return options_; }
  bool started() const { return started_; }
  bool active() const { return active_; }  // May receive messages.
  // Returns whether the end of the consumer deletes its queue, if that has no other consumers.
  bool MayDeleteQueue() const {
    return handle()->queue()->auto_delete && !options_.link && !is_interrupted_;
  }
  bool is_cancelled() const { return is_cancelled_; }  // By Cancel().
  const std::shared_ptr<QueueHandle>& handle() const { return holder_->handle; }
  const std::shared_ptr<Holder>& holder() const { return holder_; }

  // For a stream: the offset after the last delivered message, if there was one.
  std::optional<uint64_t> next_offset() const { return next_offset_; }

  const StreamSelection* selection() const override { return options_.selection.get(); }
  void OnAttached(QueueHandle& handle) override;
  void OnDelivered(QueueHandle& handle,
                   std::span<const replication::DeliveredMessage> messages) override;
  void OnSkipped(uint64_t first_offset, uint64_t messages) override;
  void OnLost(QueueHandle&, queue::KeyRange) override {}  // Settling lost messages has no effect.
  void OnActive(QueueHandle& handle, bool active) override;
  void OnDrained(QueueHandle& handle) override;
  void OnEnd(QueueHandle& handle, ConsumerEnd why) override;

 private:
  void AdaptWindow(size_t bytes, size_t messages);

  Subscriber* const subscriber_;
  const Options options_;
  const std::shared_ptr<Holder> holder_;
  bool started_ = false;
  bool active_;
  bool ended_ = false;
  bool is_cancelled_ = false;
  bool is_interrupted_ = false;
  uint32_t window_ = 0;
  uint32_t outstanding_ = 0;  // Granted and not used yet.
  uint32_t allowance_ = 0;
  base::MonotonicTime allowed_at_;
  uint64_t received_bytes_ = 0;  // Since the last grant.
  Credit credit_ = Credit::kStanding;
  bool queue_was_empty_ = false;
  std::optional<uint64_t> next_offset_;
};

// The consumers of a client by their tags.
using Consumers = absl::btree_map<std::string, std::unique_ptr<Consumer>, std::less<>>;

}  // namespace warren::broker
