// Channel: an AMQP 0-9-1 channel.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/methods.h"
#include "broker/clients/client_channel.h"
#include "broker/clients/unfinished_bodies.h"
#include "protocols/amqp091/connection.h"
#include "protocols/amqp091/content_assembler.h"
#include "protocols/amqp091/pending_frames.h"
#include "protocols/amqp091/refusal_reports.h"

namespace warren::broker::amqp091 {

// Decodes each method, calls the ClientChannel, and encodes the answer. It executes methods one
// after the other: while one waits for an answer (IsBusy), the next one is not processed.
//
// The functions are grouped by source file. Thread safety: its connection's shard only.
class Channel final : public ClientChannel, private UnfinishedBodies::Receiver {
 public:
  Channel(Connection* connection, uint16_t number)
      : ClientChannel(connection, number), connection_(*connection) {}
  ~Channel() override;

  // Methods, headers and bodies may be passed only while the channel is not busy.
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
  PendingFrames& backlog() { return backlog_; }  // Frames that arrived while the channel was busy.

  void FlushLater() override;  // Calls Flush() at the end of the turn.
  void Flush();                // Sends confirms and grants credit.
  void Release() override;
  void Shut() override;
  ChannelRow Describe() const override;

 private:
  enum class State : uint8_t { kOpen, kClosing, kClosed };

  // channel.cc
  void Handle(const amqp::ChannelOpen& method);
  void Handle(const amqp::ChannelFlow& method);
  void Handle(const amqp::ChannelFlowOk&) {}
  void Handle(const amqp::ChannelClose& method);
  void Handle(const amqp::ChannelCloseOk& method);
  void Handle(const amqp::AccessRequest& method);
  template <typename MethodT>
  void Handle(const MethodT& method);  // Methods that clients must not send.
  void Refuse(amqp::ReplyCode code,
              std::string_view text);  // The current method, like ContinueUnless().
  bool ContinueUnless(Refusal&& refusal) {
    if (!refusal) return true;
    refusal->method = method_;
    Fail(*std::move(refusal));
    return false;
  }
  void Fail(amqp::ReplyError error);  // Closes the channel or the connection.
  // `error` is sent in channel.close. nullopt: the client has closed the channel and expects
  // channel.close-ok.
  void Leave(std::optional<amqp::ReplyError> error);
  void OnQueuesDeleted() override;
  void SetBusy(bool busy);
  template <typename MethodT>
  void Send(const MethodT& method);
  // Makes the channel busy. Returns a callback that reports an error, or else calls fn(result).
  template <typename Result, typename Fn>
  ResultFn<Result> Answer(Fn fn);
  template <typename Ok>
  ResultFn<Changed> AnswerWith(bool no_wait);

  // declaring.cc. The functions with an optional result refuse the method if they return nullopt.
  std::optional<std::string> OrLastQueue(std::string_view name);
  std::optional<amqp::Table> Arguments(const amqp::TableView& view);
  template <typename MethodT>
  std::optional<cluster::Binding> ReadBinding(const MethodT& method);
  void Handle(const amqp::ExchangeDeclare& method);
  void Handle(const amqp::ExchangeDelete& method);
  void Handle(const amqp::ExchangeBind& method);
  void Handle(const amqp::ExchangeUnbind& method);
  void Handle(const amqp::QueueDeclare& method);
  void Handle(const amqp::QueueBind& method);
  void Handle(const amqp::QueueUnbind& method);
  void Handle(const amqp::QueuePurge& method);
  void Handle(const amqp::QueueDelete& method);

  // publishing.cc
  void Handle(const amqp::BasicPublish& method);
  void Handle(const amqp::ConfirmSelect& method);
  void Handle(const amqp::TxSelect& method);
  void Handle(const amqp::TxCommit& method);
  void Handle(const amqp::TxRollback& method);
  bool BeginTransaction();
  void PublishContent();
  void PublishSections();
  void Publish(std::string_view properties, const base::BytesChain& body,
               std::string_view envelope);
  void Return(const amqp::ReplyError& why);  // The current message.
  void RefuseUnfinished(const amqp::ReplyError& error) override;
  void OnReturned(const MessageHead& head, const base::Bytes& body) override;
  void OnRefused(uint64_t first, uint64_t last, const QueuePointer& queue,
                 queue::Refusal reason) override;
  void OnRoom() override { SetBusy(false); }
  void OnAccessDecided() override;
  void SendNack(uint64_t last, bool multiple);

  // consuming.cc
  void Handle(const amqp::BasicQos& method);
  void Handle(const amqp::BasicConsume& method);
  void Handle(const amqp::BasicCancel& method);
  void Handle(const amqp::BasicCancelOk&) {}
  void Handle(const amqp::BasicGet& method);
  void Handle(const amqp::BasicAck& method);
  void Handle(const amqp::BasicNack& method);
  void Handle(const amqp::BasicReject& method);
  void Handle(const amqp::BasicRecover& method);
  void Handle(const amqp::BasicRecoverAsync& method);
  void OnCancelledByBroker(const std::string& tag, ConsumerEnd why) override;
  void ReportRemovedBinding(const cluster::Binding& binding) override;
  void OnSkipped(uint64_t first_offset, uint64_t messages) override;
  void OnEvicted(const std::string& tag) override;
  void OnHeldTooLong() override;

  // delivering.cc
  void Deliver(const Deliveries& deliveries) override;
  void WriteMessage(const Message& message, const replication::DeliveredMessage& delivered,
                    const cluster::Queue* queue, const PositionWriter* positions);
  void WriteContent(std::string_view properties, const base::Bytes& body);

  Connection& connection_;
  State state_ = State::kOpen;
  bool busy_ = false;
  bool is_leaving_ = false;
  bool delays_close_ = false;   // The client has closed it, but messages wait for a quota.
  bool crosses_close_ = false;  // That wait has ended with an error.
  bool wants_flush_ = false;
  bool confirms_ = false;
  bool is_transactional_ = false;
  amqp::MethodId method_;  // The current method.
  uint32_t prefetch_ = 0;  // For new consumers.
  std::optional<amqp::ReplyError> close_error_;
  // The queue that was last declared on this channel. Methods with an empty queue name refer to it.
  std::string last_queue_;
  PendingFrames backlog_;
  ContentAssembler content_;
  UnfinishedBodies::BodyId unfinished_ = 0;  // Of the message in content_; 0 if it is not counted.
  RefusalReports refusals_;                  // Only for links.
  Transaction* transaction_ = nullptr;       // Null without tx.select, and during a commit.
  std::vector<std::string> cancelled_;       // Consumers whose cancellation was not sent yet.
};

template <typename MethodT>
void Channel::Send(const MethodT& method) {
  amqp::AppendMethodFrame(&connection_.output(), number(), method);
  connection_.RequestFlush();
}

template <typename Result, typename Fn>
ResultFn<Result> Channel::Answer(Fn fn) {
  SetBusy(true);
  return Guard(
      [this, method = method_, fn = std::move(fn)](DirectoryResult<Result> result) mutable {
        method_ = method;
        if (ContinueUnless(RefusalOf(result))) fn(std::get<Result>(result));
        SetBusy(false);
      });
}

template <typename Ok>
ResultFn<Changed> Channel::AnswerWith(bool no_wait) {
  return Answer<Changed>([this, no_wait](Changed) {
    if (!no_wait) Send(Ok{});
  });
}

}  // namespace warren::broker::amqp091
