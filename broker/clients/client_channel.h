// ClientChannel: one sequence of requests of a client, whatever its protocol.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/duration_sampler.h"
#include "broker/clients/client_context.h"
#include "broker/clients/exchange_watchers.h"
#include "broker/clients/queue_access.h"
#include "broker/clients/transactions.h"
#include "broker/consuming/subscriber.h"
#include "broker/publishing/publisher.h"

namespace warren::broker {

// Messages for a consumer. Borrowed during the call.
struct Deliveries {
  std::string_view consumer_tag;
  const Consumer* consumer = nullptr;  // Null for direct replies.
  amqp::DeliveryTag first;             // The other tags follow consecutively.
  std::span<const replication::DeliveredMessage> messages;
};

// The result of ClientChannel::Get(). Borrowed during the callback.
struct Fetched {
  const cluster::Queue* queue = nullptr;
  const replication::DeliveredMessage* message = nullptr;  // Null: the queue is empty.
  amqp::DeliveryTag tag = amqp::DeliveryTag();
  uint64_t ready_left = 0;
};

// The headers with the number of earlier deliveries, which only some types of queues add.
inline bool HasDeliveryCounts(const cluster::Queue& queue,
                              const replication::DeliveredMessage& message) {
  return message.acquired > 0 && queue.traits().counts_deliveries;
}
void AddDeliveryCounts(const replication::DeliveredMessage& message, amqp::Properties* properties);

// The base class of a protocol's channel or session. It has a QueueAccess, one Publisher, a
// Subscriber, and the rules for consumers. The subclass decodes
// requests and encodes the results.
//
// The subclass must not start a request before the previous one has called `done`, except Settle().
// Requests may call `done` during the call. Callbacks that are wrapped with Guard() are dropped by
// Release().
//
// Thread safety: its shard only.
class ClientChannel : public Publisher::Listener,
                      private QueueAccess::Listener,
                      private Subscriber::Listener,
                      private QueueGetter {
 public:
  // `client` must outlive the channel. Requires: it has entered its vhost.
  ClientChannel(ClientContext* client, uint16_t number);
  ~ClientChannel() override;
  ClientChannel(const ClientChannel&) = delete;
  ClientChannel& operator=(const ClientChannel&) = delete;

  uint16_t number() const { return number_; }
  Declarer& declarer() { return access_.declarer(); }
  Publisher& publisher() { return publisher_; }
  Transactions& transactions() { return transactions_; }

  // ---- Consuming

  // Reads the arguments in `options`. Calls `done` before the first delivery.
  void Consume(std::string queue, Consumer::Options options, ResultFn<Changed> done);
  // Calls `done` when no more deliveries follow, and an unused auto-delete queue was deleted. The
  // consumer's messages can still be settled. An unknown tag counts as cancelled.
  void Cancel(std::string_view tag, ResultFn<Changed> done);
  void Get(std::string queue, bool no_ack, ResultFn<Fetched> done);
  // Settles one message, or all up to `tag` (0: all). If `transaction` is not null, at its commit.
  Refusal Settle(uint64_t tag, bool multiple, queue::Verdict verdict, Transaction* transaction,
                 const Modification& modification = {});
  // The verdict for a message that the client requeues with a nack.
  queue::Verdict NackVerdict() const;
  void Recover();  // Requeues all unacknowledged messages.
  void SetChannelPrefetch(uint32_t messages) { subscriber_.SetLimit(messages); }
  uint32_t channel_prefetch() const { return subscriber_.limit(); }
  // Settlements are collected. Call this before a request that must not overtake them, and
  // before any request of another channel.
  void SendSettlement() { subscriber_.SendSettlement(); }
  // Changes when a settlement is sent for messages that their queue has taken back.
  uint32_t late_settlements() const { return late_settlements_; }
  void FlushConsumers();  // Call at the end of a turn in which FlushLater() was called.
  void FlushLater() override = 0;

  // ---- Closing

  // Cancels the consumers of auto-delete queues, and deletes the queues that have no other
  // consumer. kSharedOnly leaves out exclusive queues. OnQueuesDeleted() follows if
  // IsDeletingQueues().
  enum class Queues : uint8_t { kAll, kSharedOnly };
  void CancelTemporaryConsumers(Queues which);
  bool IsDeletingQueues() const { return deletions_ > 0; }
  // Ends all consumers, requests and transactions, and returns all messages to their queues. Must
  // be called before the destructor.
  virtual void Release();
  virtual void Shut() { Release(); }  // The client leaves.

  // ---- For the client and the shard

  bool Consumes() const {
    return !subscriber_.consumers().empty() || subscriber_.unacknowledged() > 0;
  }
  void CheckUses() {
    access_.CheckUses();
  }  // Ends the consumers that may no longer read their queues.
  void OnExchangeDeleted(const cluster::Exchange& exchange);  // See kLinkExchangeArgument.
  void OnBindingsRemoved(const RemovedBindings& removed);
  // Cancels a running consumer, and requeues its messages. Returns false if there is none.
  bool Evict(std::string_view tag);
  void OnOutage(Outage outage);  // See Client::OnOutage().
  virtual void OnReply(const ReplyAddress& address, const base::Bytes& content);
  // Counts and traces a message that the client gets without a consumer of its own.
  void NoteDelivered(const cluster::Queue& queue, const base::Bytes& content);
  // Calls OnHeldTooLong() if a message from Get() is overdue. Returns when to call it again.
  std::optional<base::MonotonicTime> CheckDeadlines(base::MonotonicTime now);
  virtual ChannelRow Describe() const;
  void AddTo(std::vector<ConsumerRow>* rows) const;
  const Counters& counters() const { return counters_; }

 protected:
  virtual void Deliver(const Deliveries& deliveries) = 0;
  // The broker has ended a consumer that had started.
  virtual void OnCancelledByBroker(const std::string& tag, ConsumerEnd why) = 0;
  // An operator has ended the consumer, and its messages were requeued.
  virtual void OnEvicted(const std::string& tag) {
    OnCancelledByBroker(tag, ConsumerEnd::kCancelled);
  }
  virtual void ReportRemovedBinding(const cluster::Binding& /*binding*/) {}  // To a link.
  virtual void OnHeldTooLong() {}
  virtual void OnQueuesDeleted() {}
  void OnHeldBack(std::vector<QueuePointer> queues) override {
    client_.AwaitStandby(std::move(queues), lifetime_.Guard([this] { publisher_.Resume(); }));
  }
  bool TakesMessages() const override { return client_.TakesMessages(); }
  void OnRefusedByQuota(const QuotaWait& why) override { client_.NoteAtQuota(why); }

  ClientContext& client() const { return client_; }
  QueueAccess& access() { return access_; }
  Subscriber& subscriber() { return subscriber_; }
  Counters& own_counters() { return counters_; }
  template <typename Fn>
  auto Guard(Fn fn) {
    return lifetime_.Guard(std::move(fn));
  }
  void ReportError(const amqp::ReplyError& error) const { access_.Report(error); }  // To the log.

 private:
  friend class ChannelPublisher;

  // Adds the counters to those of the shard when the parts that count have been destroyed.
  struct OwnCounters : Counters {
    explicit OwnCounters(Counters* of_shard) : shard(of_shard) {}
    ~OwnCounters() { *shard += *this; }
    OwnCounters(const OwnCounters&) = delete;
    OwnCounters& operator=(const OwnCounters&) = delete;
    Counters* const shard;
  };

  Refusal CheckConsumer(const Topology& topology, const cluster::Queue& queue,
                        Consumer::Options* options);
  Refusal ReadLinkArguments(const Topology& topology, const amqp::Table& arguments,
                            Consumer::Options* options);
  Refusal CheckTag(const std::string& tag) const;
  void ConsumeReplies(const Consumer::Options& options, ResultFn<Changed> done);
  void BeginCancel(Consumer& consumer);
  void OnCancelled(const Consumer& consumer);
  void ReportGone(const Consumer& consumer);
  bool IsTraced();
  void Trace(const cluster::Queue& queue, const replication::DeliveredMessage& message) const;

  // QueueAccess::Listener, Publisher::Listener, Subscriber::Listener, QueueGetter
  std::vector<QueueUse> ListUses() const final;
  void OnRevoked(const std::vector<QueueUse>& uses) final;
  bool IsOpening() const final { return consumer_changed_ != nullptr; }
  void BeforePublishing() final;
  void AwaitQuota(const QuotaWait& wait) final {
    client_.AwaitQuota(wait, lifetime_.Guard([this] { publisher_.RetryQuota(); }));
  }
  bool ClientConsumes() const final { return client_.Consumes(); }
  void OnAcknowledged(const cluster::Queue& queue) final { client_.NoteAcknowledged(queue.group); }
  bool SupportsReturnsWithCredit() const final {
    return platform_.topology()->settings().protocol >= replication::kProtocolMirroredQueues;
  }
  base::MonotonicTime Now() const final { return platform_.now(); }
  void OnStarted(const Consumer& consumer) final;
  void OnDelivered(const Consumer& consumer, amqp::DeliveryTag first,
                   std::span<const replication::DeliveredMessage> messages) final;
  void OnEnded(const Consumer& consumer, ConsumerEnd why) final;
  void OnSettledTooLate(const cluster::Queue& queue) final {
    ++late_settlements_;
    transactions_.OnSettledTooLate(queue);
  }
  void OnGot(QueueHandle& handle, const replication::DeliveredMessage* message, uint64_t ready_left,
             bool gone) final;
  void OnNoLeader(QueueHandle& handle) final;

  ClientContext& client_;
  const ClientPlatform& platform_;
  const uint16_t number_;
  OwnCounters counters_;
  QueueAccess access_;
  Publisher publisher_;
  Subscriber subscriber_;
  Transactions transactions_;
  base::DurationSampler acknowledge_time_;  // By delivery tag.

  ResultFn<Changed> consumer_changed_;  // The callback of Consume() or Cancel().
  std::string cancelled_tag_;           // Of Cancel().
  ResultFn<Fetched> fetched_;           // The callback of Get().
  std::shared_ptr<Holder> getter_;      // The holder of the last Get().
  std::string reply_tag_;               // The consumer tag for direct replies; empty: none.
  uint32_t late_settlements_ = 0;
  uint32_t deletions_ = 0;  // Cancelled consumers whose queue may be deleted.
  bool get_no_ack_ = false;
  bool watches_exchanges_ = false;  // The channel is in ExchangeWatchers.
  bool is_traced_ = false;
  uint64_t traced_version_ = 0;  // The version of the topology for is_traced_.
  Lifetime lifetime_;
};

}  // namespace warren::broker
