#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "amqp/methods.h"
#include "amqp/reply.h"
#include "base/bytes.h"
#include "base/duration_sampler.h"
#include "base/monotonic_time.h"
#include "broker/access/access_cache.h"
#include "broker/clients/rows.h"
#include "broker/consuming/subscriber.h"
#include "broker/messages/message.h"
#include "broker/messages/message_position.h"
#include "broker/ports/directory.h"
#include "broker/protocol/channel_counters.h"
#include "broker/protocol/confirms.h"
#include "broker/protocol/content_assembler.h"
#include "broker/protocol/pending_frames.h"
#include "broker/protocol/platform.h"
#include "broker/protocol/refusal_reports.h"
#include "broker/protocol/transaction.h"
#include "broker/protocol/unfinished_bodies.h"
#include "broker/publishing/publisher.h"

namespace warren::broker {

class Connection;

// A channel of a connection. It executes methods one after the other: while one waits for an answer
// (IsBusy), the next one is not processed.
//
// The functions are grouped by source file. Thread safety: its connection's shard only.
class Channel final : public Publisher::Client, public Subscriber::Client, public QueueGetter {
 public:
  Channel(Connection* connection, uint16_t number);
  ~Channel() override;
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // channel.cc: creation, methods and closing. Methods, headers and bodies may be passed only while
  // the channel is not busy.
  void OnMethod(const amqp::Method& method);
  void OnHeader(std::string_view payload);
  void OnBody(std::string_view payload, const base::Bytes& chunk);
  bool IsBusy() const { return busy_ || is_leaving_; }
  // channel.close was sent. Only channel.close and channel.close-ok are still processed.
  bool IsClosing() const { return state_ == State::kClosing; }
  bool IsClosed() const { return state_ == State::kClosed; }
  bool WantsContent() const { return content_.state() != ContentAssembler::State::kIdle; }
  // Returns the error for a frame other than the expected content.
  amqp::ReplyError Unexpected() const { return content_.Unexpected(); }
  uint16_t number() const { return number_; }
  // describing.cc
  ChannelRow Describe() const;  // Without the fields of the connection.
  void AddTo(std::vector<ConsumerRow>* rows) const;
  const Counters& counters() const { return *counters_; }

  // Frames that arrived while the channel was busy.
  PendingFrames& backlog() { return backlog_; }

  // Sends pending settlements to their queue.
  void SendSettlement() { subscriber_.SendSettlement(); }
  void FlushLater() override;  // Calls Flush() at the end of the turn.
  void Flush();                // Sends confirms and grants credit.
  void OnRightsChanged();      // Cancels consumers that have lost the permission to read.
  void Shut();  // The connection ends: returns all messages without sending anything.
  // consuming.cc: closes the channel if the client has held a message from basic.get for too long.
  // Returns when to call it again.
  std::optional<base::MonotonicTime> CheckDeadlines(base::MonotonicTime now);
  // leaving.cc: cancels the consumers of auto-delete queues and deletes those queues that have no
  // other consumer. IsLeaving() returns true until that is done. kSharedOnly: leaves out exclusive
  // queues, which the connection deletes.
  enum class ShortLived : uint8_t { kAll, kSharedOnly };
  void EndShortLived(ShortLived which);
  bool IsLeaving() const { return is_leaving_ || short_lived_ > 0; }
  void OnReply(const ReplyAddress& address, const base::Bytes& content);
  // linking.cc: cancels the consumers that name the exchange in kLinkExchangeArgument.
  void OnExchangeDeleted(const cluster::Exchange& exchange);

  void OnRefused(PublishTicket first, PublishTicket last, const QueuePointer& queue,
                 queue::Refusal reason) override;
  void OnOutcome(PublishTicket first, PublishTicket last, bool is_stored) override;
  void OnRoom() override;
  void OnGot(QueueLink& link, const replication::DeliveredMessage* message, uint64_t ready_left,
             bool gone) override;
  void OnNoLeader(QueueLink& link) override;

  // consuming.cc, delivering.cc
  bool TakesMessages() const override;
  void OnStarted(const Consumer& consumer) override;
  void OnDelivered(const Consumer& consumer, amqp::DeliveryTag first,
                   std::span<const replication::DeliveredMessage> messages) override;
  void OnEnded(const Consumer& consumer, ConsumerEnd why) override;
  void OnSettledTooLate(const cluster::Queue& queue) override;

 private:
  enum class State : uint8_t { kOpen, kClosing, kClosed };
  enum class Mode : uint8_t { kNone, kConfirm, kTransaction };
  // Asynchronous callbacks use this to find the channel; it contains null after the destruction.
  using Self = std::shared_ptr<Channel*>;

  // channel.cc
  void Handle(const amqp::ChannelOpen& method);
  void Handle(const amqp::ChannelFlow& method);
  void Handle(const amqp::ChannelFlowOk&) {}
  void Handle(const amqp::ChannelCloseOk& method);
  void Handle(const amqp::AccessRequest& method);
  void Handle(const amqp::ConfirmSelect& method);
  template <typename MethodT>
  void Handle(const MethodT& method);  // Methods that clients must not send.
  void Refuse(amqp::ReplyCode code, std::string_view text);
  void Refuse(amqp::ReplyError error);
  void Release();  // Returns all messages and ends all consumers.
  // Counts the received bytes of incomplete messages. If there are too many, refuses messages,
  // possibly including this one.
  void HoldUnfinished(size_t bytes);
  void RefuseUnfinished();
  void DropUnfinished();
  void SetBusy(bool busy);
  void SendConfirms();
  template <typename MethodT>
  void Send(const MethodT& method);
  // Returns a callback that continues the current method if the channel still exists and is open.
  template <typename Result, typename Fn>
  auto Answer(Fn fn);
  const Topology& Latest();

  // leaving.cc
  void Handle(const amqp::ChannelClose& method);
  // `error` is sent in channel.close. nullopt: the client has closed the channel and expects
  // channel.close-ok.
  void Leave(std::optional<amqp::ReplyError> error);
  void SendClose();
  // Cancelled by the client, or because the channel closes.
  void ConsumerCancelled(const Consumer& consumer);
  void FinishCancel(const std::string& tag);  // `tag` is empty if the client expects no answer.

  // naming.cc: finds objects by name and checks permissions. Functions return null or false if they
  // have refused the method.
  const VhostView* Vhost();
  const std::shared_ptr<const cluster::Queue>* UseQueue(std::string_view name);
  bool CheckIsUp(const cluster::Queue& queue);
  void RefuseGone(const cluster::Queue& queue);  // The queue was deleted in the meantime.
  void RefuseLeaderless(const cluster::Queue& queue);
  bool Allowed(Right right, ResourceKind kind, std::string_view name);
  bool AllowedToLook(ResourceKind kind, std::string_view name);
  bool AllowedToForward(std::string_view exchange, const std::string* key);
  bool AllowedDeadLetters(const std::string& queue, const amqp::Table& arguments,
                          const amqp::PackedTable* known);
  bool AllowedTopic(Right right, const ExchangeView& exchange, std::string_view key);
  // Refuses the method unless `refusal` is empty.
  bool Passes(std::optional<amqp::ReplyError> refusal);
  bool CheckOwner(const cluster::Queue& queue);
  std::string OrLastQueue(std::string_view name, bool* ok);
  std::optional<amqp::Table> Arguments(const amqp::TableView& view);
  std::string GenerateName(std::string_view prefix);

  // exchange_methods.cc
  void Handle(const amqp::ExchangeDeclare& method);
  void Handle(const amqp::ExchangeDelete& method);
  void Handle(const amqp::ExchangeBind& method);
  void Handle(const amqp::ExchangeUnbind& method);
  // queue_methods.cc
  void Handle(const amqp::QueueDeclare& method);
  void Handle(const amqp::QueueBind& method);
  void Handle(const amqp::QueueUnbind& method);
  void Handle(const amqp::QueuePurge& method);
  void Handle(const amqp::QueueDelete& method);
  void LookAtReplies(const amqp::QueueDeclare& method);
  void PassiveDeclare(const amqp::QueueDeclare& method, std::string_view name);
  void ActiveDeclare(const amqp::QueueDeclare& method, const std::string& name);
  bool CheckServerNamed(const cluster::DeclareQueue& command, const cluster::Vhost& vhost);
  template <typename Ok>
  void ChangeBinding(cluster::Binding binding, bool add, bool no_wait);

  // publishing.cc
  void Handle(const amqp::BasicPublish& method);
  void OnMessage();
  void Publish(RoutingResult&& routed);
  void ReturnMessage(const IncomingMessage& message);
  void ReturnMessage(const MessageHead& message, const base::Bytes& body);
  void PublishReply(const CheckedMessage& checked);
  ReplyAddress reply_address() const;
  void AwaitReplies(std::string tag);
  void EndReplies();

  // consuming.cc
  void Handle(const amqp::BasicQos& method);
  void Handle(const amqp::BasicConsume& method);
  void Handle(const amqp::BasicCancel& method);
  void Handle(const amqp::BasicCancelOk&) {}
  void Handle(const amqp::BasicGet& method);
  std::optional<Consumer::Options> ConsumerOptions(const amqp::BasicConsume& method,
                                                   const cluster::Queue& queue);
  void ConsumeReplies(const amqp::BasicConsume& method);
  void HoldGot(amqp::DeliveryTag tag, queue::OrderKey key);
  void RefuseTimedOut();
  void TellCancelled();
  // delivering.cc
  void WriteDelivery(std::string_view consumer_tag, amqp::DeliveryTag tag,
                     const replication::DeliveredMessage& message, bool is_quorum,
                     const PositionWriter* positions = nullptr);
  void WriteStored(const StoredMessage& stored, const replication::DeliveredMessage& message,
                   bool is_quorum, const PositionWriter* positions = nullptr);
  std::optional<PositionWriter> PositionsFor(const Consumer& consumer) const;
  void WriteContent(std::string_view properties, const base::Bytes& body);

  // linking.cc. The Read functions return false if they have refused the method.
  bool ReadLinkArguments(const amqp::Table& arguments, Consumer::Options* options);
  bool ReadOnlyQueues(CheckedMessage* checked);
  void SendNack(uint64_t number, bool multiple);

  // tracing.cc: copies for the firehose.
  void TracePublished(const CheckedMessage& message, std::span<const RoutedMessage> copies);
  void TraceDelivered(const cluster::Queue& queue, const replication::DeliveredMessage& message);

  // settling.cc
  void Handle(const amqp::BasicAck& method);
  void Handle(const amqp::BasicNack& method);
  void Handle(const amqp::BasicReject& method);
  void Handle(const amqp::BasicRecover& method);
  void Handle(const amqp::BasicRecoverAsync& method);
  void Settle(uint64_t tag, bool multiple, queue::Verdict verdict);
  void Recover();

  // transactions.cc
  void Handle(const amqp::TxSelect& method);
  void Handle(const amqp::TxCommit& method);
  void Handle(const amqp::TxRollback& method);
  void KeepForCommit(RoutingResult&& routed);
  void SendCommitted();
  void ReturnCommitted(const OutgoingMessage& message);
  void OnCommitOutcome(PublishTicket first, PublishTicket last, bool is_stored);
  void FinishCommit();
  void AnswerCommit();

  Connection* const connection_;
  const uint16_t number_;
  const Self self_;
  ChannelCounters counters_;  // Outlives the parts that count.
  State state_ = State::kOpen;
  Mode mode_ = Mode::kNone;
  bool busy_ = false;
  bool is_leaving_ = false;
  size_t short_lived_ = 0;  // Consumers that are being cancelled together with their queues.
  std::optional<amqp::ReplyError> close_error_;
  amqp::MethodId method_;  // The current method.
  // The queue that was last declared on this channel. Methods with an empty queue name refer to it.
  std::string last_queue_;

  bool wants_flush_ = false;
  PendingFrames backlog_;
  const Topology* now_ = nullptr;  // The latest topology; set during the execution of a method.

  // ---- Publishing
  ContentAssembler content_;
  // The id of the message in content_; 0 if it is not counted.
  UnfinishedBodies::BodyId unfinished_ = 0;
  AccessCache access_;
  Confirms confirms_;
  RefusalReports refusals_;             // Only for links.
  base::DurationSampler confirm_time_;  // For Latencies, by number in confirms_.
  Publisher publisher_;
  std::unique_ptr<Transaction> transaction_;  // Only in transaction mode.
  uint64_t last_ticket_ = 0;                  // For transactions.

  // ---- Consuming
  uint32_t prefetch_ = 0;  // For new consumers.
  Subscriber subscriber_;
  base::DurationSampler acknowledge_time_;  // By delivery tag.
  std::vector<std::string> cancelled_;      // Consumers whose cancellation the client must be told.
  std::shared_ptr<Holder> getter_;          // The holder of the last basic.get.
  bool get_no_ack_ = false;
  bool watches_exchanges_ = false;  // The channel is in ExchangeWatchers.
  std::string reply_tag_;  // Consumer tag for direct replies; empty if the client expects none.
  std::array<uint64_t, 2> reply_token_ = {};
};

}  // namespace warren::broker
