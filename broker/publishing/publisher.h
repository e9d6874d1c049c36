// Publisher: publishes the messages of one channel.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

#include "base/bytes_chain.h"
#include "base/callback.h"
#include "base/containers/ring.h"
#include "base/duration_sampler.h"
#include "base/monotonic_time.h"
#include "broker/access/access_cache.h"
#include "broker/limits/vhost_quota.h"
#include "broker/messages/message.h"
#include "broker/ports/client.h"
#include "broker/ports/directory.h"
#include "broker/ports/lifetime.h"
#include "broker/ports/platform.h"
#include "broker/publishing/confirms.h"
#include "broker/publishing/message_headers.h"
#include "broker/publishing/message_router.h"
#include "broker/publishing/publish_handles.h"
#include "broker/publishing/publish_pace.h"
#include "broker/publishing/reply_to.h"

namespace warren::broker {

// A message as the client has sent it. Borrowed during the call.
struct ClientMessage {
  std::string_view exchange;
  std::string_view routing_key;
  std::string_view properties;  // Flags and list.
  const base::BytesChain& body;
  bool mandatory = false;       // If no queue receives the message, it is returned.
  bool wants_confirm = false;   // It gets the number confirms().last().
  bool selects_queues = false;  // The header kOnlyQueuesHeader applies.
  // If not null, another broker has routed the message to its queue of this name. The message goes
  // to that queue alone, unchanged. Only for the node's own principal, or a republished message:
  // the exchange and the routing key are stored without any check.
  const std::string* moved_to = nullptr;
  bool waits_at_quota = false;     // Otherwise a full vhost refuses it, if it wants a confirm.
  std::string_view envelope = {};  // See MessageHead.
  queue::Span delay = 0;           // Until its queues make it available.
  // If not null, it replaces the stamp in the headers. Only the broker may choose it.
  const queue::ProducerStamp* stamp = nullptr;
  // An operator moves or copies a stored message. Its CC and its deduplication id are ignored.
  bool is_republished = false;
  bool had_deaths = false;  // If it is republished: Message::has_deaths().
  // If it is republished: its former keys in BCC, for its dead letter. See JoinKeys().
  std::string_view blind_keys = {};

  uint64_t size() const { return body.size() + envelope.size(); }  // See Message::size().
};

// A routed message with its queues.
struct OutgoingMessage {
  queue::NewMessage message;
  base::BytesChain content;
  std::vector<QueuePointer> to;
};

// Returns the exchange, if it exists and the client may publish to it. A decision may be pending.
DirectoryResult<const ExchangeView*> FindExchangeToPublish(const Topology& topology,
                                                           const std::string& vhost_name,
                                                           std::string_view name,
                                                           AccessCache* access);

// Checks each message, routes it, sends it to its queues and collects their confirms. It also
// counts and traces the messages, and implements the sending side of direct reply-to.
//
// Messages wait in order for the quotas of the vhost. If the vhost is full, or if the client also
// consumes, the state stays kReady for a while. So acknowledgements and deletions are executed.
//
// Thread safety: its shard only.
class Publisher final : public QueuePublisher {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Precedes each message and each commit.
    virtual void BeforePublishing() {}
    // A mandatory message has reached no queue. Called before its confirm.
    virtual void OnReturned(const MessageHead& /*head*/, const base::Bytes& /*body*/) {}
    // Precedes the nack of the messages with these numbers. `reason` is kNone if the queue is
    // unavailable; then it may have stored them. `queue` is null if a restore has not added it yet.
    virtual void OnRefused(uint64_t /*first*/, uint64_t /*last*/, const QueuePointer& /*queue*/,
                           queue::Refusal /*reason*/) {}
    // Ends State::kAwaitsRoom: the next message may be published.
    virtual void OnRoom() = 0;
    // A message or a commit waits, because the standby is too far behind these of its queues. The
    // listener must call Resume() when that has ended, and not during this call.
    virtual void OnHeldBack(std::vector<QueuePointer> queues) = 0;
    // A message or a commit waits for a quota. The listener must call RetryQuota() later.
    virtual void AwaitQuota(const QuotaWait& /*wait*/) {}
    virtual void OnRefusedByQuota(const QuotaWait& /*why*/) {}  // Precedes the nack.
    // Returns whether any channel of the client has consumers or unacknowledged messages.
    virtual bool ClientConsumes() const { return false; }
    // Ends State::kAwaitsAccess, in which a message waits for a permission or for its turn to be
    // routed. The listener must publish the same message again, during this call.
    virtual void OnAccessDecided() = 0;
    // The listener must call SendConfirms() at the end of this turn.
    virtual void FlushLater() = 0;
  };
  struct Sender {  // All pointers must outlive the publisher.
    const ClientPlatform* platform = nullptr;
    const Client* client = nullptr;
    uint16_t channel = 0;
    AccessCache* access = nullptr;
    Counters* counters = nullptr;
    uint64_t* route_steps = nullptr;  // The publisher adds the steps of each message.
    std::shared_ptr<VhostQuota> quota = nullptr;
  };
  enum class State : uint8_t { kReady, kAwaitsRoom, kAwaitsAccess };

  Publisher(const Sender& sender, Listener* listener);
  ~Publisher() override;
  Publisher(const Publisher&) = delete;
  Publisher& operator=(const Publisher&) = delete;

  // If `kept` is not null, appends the message to it for Commit() instead of sending it. Requires:
  // the state is kReady. Check the state afterwards.
  Refusal Publish(const ClientMessage& message, std::vector<OutgoingMessage>* kept = nullptr);
  State state() const { return state_; }
  // Call after a refusal. Returns true if too many messages wait for a quota. The refusal then has
  // had no effect, so the channel may continue if it can tell the client.
  bool TakeRejection() { return std::exchange(has_rejected_, false); }
  // Stop() would drop messages. Listener::FlushLater() is called when that ends.
  bool has_waiting() const { return !waiting_.empty(); }
  // Returns an error if messages have found no room for ClientConfig::close_timeout. A close then
  // must not wait any longer. Listener::FlushLater() is called meanwhile.
  Refusal CheckStalled() const;
  void RestartStallTimer() { stalled_since_.reset(); }
  // Refuses a commit for which the vhost has no room.
  Refusal CheckRoom(const std::vector<OutgoingMessage>& messages) const;
  void RetryQuota();
  const std::shared_ptr<VhostQuota>& quota() const { return sender_.quota; }  // May be null.
  // Publishes all messages, those of each queue as one log entry, as soon as all queues have room.
  // Calls `done` when all have answered. Until then, nothing else may be published.
  void Commit(std::vector<OutgoingMessage> messages, base::Callback<void(bool is_stored)> done);
  void Resume();  // Sends the messages that wait, as far as their queues have room.
  // Drops messages that wait for room. No calls to the listener follow.
  void Stop();

  const MessageLimits& limits() const { return limits_; }
  const Confirms& confirms() const { return confirms_; }
  void SendConfirms(Confirms::SendFn ack, Confirms::SendFn nack);

  // Between these calls, messages may have the reply-to kReplyQueue. The answers arrive in
  // Client::OnReply().
  void AwaitReplies();
  void EndReplies() { replies_.reset(); }
  bool IsReplyAddress(const ReplyAddress& address) const;

  void OnOutcome(QueueHandle& handle, PublishTicket first, PublishTicket last,
                 replication::PublishOutcome::Kind kind, queue::Refusal reason) override;
  void OnRoom(QueueHandle& /*handle*/) override { Resume(); }

 private:
  struct Checked;
  // A cache for the exchange of the last message, which is usually used again.
  struct LastExchange {
    const Topology* topology = nullptr;  // Only compared, together with its version.
    uint64_t version = 0;
    uint64_t principal_version = 0;
    std::string name;
    const VhostView* vhost = nullptr;
    const ExchangeView* view = nullptr;
    bool any_key = false;  // The routing key needs no permission.
    std::shared_ptr<ExchangeTraffic> traffic;
  };
  struct Waiting {
    OutgoingMessage outgoing = {};
    size_t sent = 0;  // Number of queues that have received it.
    PublishTicket ticket = PublishTicket();
    QuotaCharge reserved = {};  // For the next queue.
    // If not 0, this is no message. It charges the rates for the one that follows.
    uint64_t unpaid_bytes = 0;
    uint64_t unpaid_messages = 1;  // Each of that size; see CountAsMessages().
    RateTurn turn = {};

    size_t MemoryBytes() const {
      return sizeof(Waiting) + outgoing.content.size() + outgoing.to.size() * sizeof(QueuePointer);
    }
  };
  struct PendingCommit {
    std::vector<OutgoingMessage> messages;  // Until they are sent.
    base::Callback<void(bool is_stored)> done;
    uint64_t undecided = 0;  // Copies without an outcome.
    bool is_stored = true;
    QuotaCharge reserved = {};
  };

  // publisher.cc
  void Count(const ClientMessage& message);
  void RecordLoss(const ClientMessage& message, LossReason reason, std::string_view detail) const;
  Refusal Check(const Topology& topology, Checked* checked);
  Refusal FindExchange(const Topology& topology, std::string_view name);
  Refusal Route(const Topology& topology, const Checked& checked,
                std::vector<OutgoingMessage>* kept);
  Refusal RefuseUntilRestored(const ClientMessage& message);
  void PublishReply(const Checked& checked);
  void Trace(const Checked& checked, std::span<const RoutedMessage> copies) const;
  void Return(const Checked& checked);
  // publisher_queues.cc
  void SendCopies(const Topology& routed_by, std::span<RoutedMessage> copies, PublishTicket ticket);
  void SendCopy(RoutedMessage&& copy, PublishTicket ticket);
  void AddWaiting(Waiting waiting);
  void SendAllWaiting();
  bool SendTo(const QueuePointer& queue, PublishTicket ticket, queue::NewMessage& message,
              base::BytesChain& content);
  void SendCommitted();
  void FinishCommit();
  void RecordUnsent(const Waiting& waiting, std::string_view why) const;
  // publisher_quota.cc
  bool IsLimited() const { return sender_.quota != nullptr && sender_.quota->limits_publishers(); }
  Refusal PublishWithinQuota(const ClientMessage& message, absl::FunctionRef<Refusal()> route);
  amqp::ReplyError RefuseForQuota(Quota cause) const;
  bool IsLineFull() const;
  bool MayContinue() const;                    // Returns whether the state may be kReady.
  bool ContinueOrWait(const QuotaWait& wait);  // If not, RetryQuota() follows.
  QuotaWait Reserve(StoreDemand demand, QuotaCharge* reserved) const;
  bool SendWaiting(Waiting* waiting);
  bool ReserveForCommit();
  void KeepUntilMeasured(const OutgoingMessage& committed) const;

  const Sender sender_;
  Listener* const listener_;
  const MessageLimits limits_;
  State state_ = State::kReady;
  bool has_published_ = false;
  ProducerOwner owner_;  // None before the first message.
  LastExchange exchange_;
  PublishHandles handles_;
  base::Ring<Waiting> waiting_;  // Without quotas, only the copies of one message.
  uint64_t waiting_bytes_ = 0;
  QuotaCharge waiting_memory_ = ChargeMemory(sender_.quota);
  QuotaWait obstacle_;                                // The latest answer of a quota.
  std::optional<base::MonotonicTime> stalled_since_;  // Since then, all answers were endless.
  bool awaits_quota_ = false;
  bool awaits_standby_ = false;
  bool waits_at_quota_ = false;  // See ClientMessage.
  bool has_rejected_ = false;
  Confirms confirms_;
  PublishPace pace_;
  base::DurationSampler confirm_time_;  // For Latencies, by number in confirms_.
  std::unique_ptr<PendingCommit> commit_;
  std::unique_ptr<AwaitedReplies> replies_;
  Lifetime lifetime_;
};

}  // namespace warren::broker
