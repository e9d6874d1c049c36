#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/client/confirm_window.h"
#include "amqp/client/message.h"
#include "amqp/client/topology.h"
#include "amqp/methods.h"
#include "base/bytes.h"
#include "base/callback.h"
#include "base/containers/ring.h"

namespace warren::amqp::client {

class ClientSession;

// The result of a call. Which fields are set depends on the call.
struct Reply {
  std::string name;  // The name of a queue, or a consumer tag.
  uint32_t messages = 0;
  uint32_t consumers = 0;
};

// A channel for declaring topology, publishing with confirms, and consuming. Calls can be made
// without waiting for earlier ones; the server answers in order.
//
// Callbacks run on the connection's thread while it reads from the socket. They do not run within a
// call of this class, except when the call fails immediately because the channel is closed. A
// callback may call any function of this class.
//
// When the channel closes, all pending callbacks receive the reason, and further calls fail with
// it. `amqp/client/co.h` offers the same functions as coroutines.
//
// Created by Connection::OpenChannel(). Does not access the socket. Thread safety: use it only on
// the connection's thread.
class Channel {
 public:
  using Done = base::Callback<void(absl::StatusOr<Reply>)>;
  using OnDelivery = base::Callback<void(const DeliveryView&)>;
  using OnGot = base::Callback<void(absl::StatusOr<std::optional<Delivery>>)>;

  Channel(ClientSession* session, uint16_t number) : session_(session), number_(number) {}
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  uint16_t number() const { return number_; }
  bool is_open() const { return session_ != nullptr && !closing_; }
  // The reason why the channel was closed; OK while it is open.
  const absl::Status& closed() const { return closed_; }

  // ---- Calls -----------------------------------------------------------------------------------
  void DeclareQueue(const QueueSpec& queue, Done done);
  void DeleteQueue(std::string_view queue, DeleteCondition condition, Done done);
  void PurgeQueue(std::string_view queue, Done done);
  void DeclareExchange(const ExchangeSpec& exchange, Done done);
  void DeleteExchange(std::string_view exchange, DeleteCondition condition, Done done);
  void Bind(const BindingSpec& binding, Done done);
  void Unbind(const BindingSpec& binding, Done done);
  void SetPrefetch(uint16_t count, PrefetchScope scope, Done done);
  void SelectConfirms(Done done);
  void SelectTransactions(Done done);
  void Commit(Done done);
  void Rollback(Done done);
  void Recover(Done done);  // The server redelivers all unacknowledged messages.
  void Get(std::string_view queue, AckMode ack, OnGot got);
  void Close(Done done);

  // Deliveries may begin before `done` is called. If the spec has no consumer tag, one is
  // generated; Reply::name contains it.
  void Consume(const ConsumeSpec& consumer, OnDelivery on_delivery, Done done);
  // No more deliveries after `done` is called.
  void Cancel(std::string_view consumer_tag, Done done);

  // ---- Messages --------------------------------------------------------------------------------
  // Publishes a message and returns its number for confirms, or 0 without confirms. Messages are
  // sent together with all other output of the current turn of the event loop. Large bodies are
  // shared, small ones copied.
  absl::StatusOr<uint64_t> Publish(const Message& message, const base::Bytes& body);
  absl::StatusOr<uint64_t> Publish(const PublishTemplate& message, std::string_view body);
  // Publishes the body of a received message.
  absl::StatusOr<uint64_t> Publish(const Message& message, const DeliveryView& received);

  absl::Status Ack(DeliveryTag tag, Extent extent = Extent::kOne);
  absl::Status Nack(DeliveryTag tag, Extent extent, Requeue requeue);
  absl::Status Reject(DeliveryTag tag, Requeue requeue);

  // ---- Events ----------------------------------------------------------------------------------
  // Each function replaces the previous callback. A callback must not replace itself.
  void OnConfirm(absl::AnyInvocable<void(ConfirmRange)> callback);
  void OnReturn(absl::AnyInvocable<void(const ReturnedView&)> callback);
  void OnConsumerCancelled(absl::AnyInvocable<void(std::string_view consumer_tag)> callback);
  void OnClosed(absl::AnyInvocable<void(const absl::Status&)> callback);

  // Calls `done` when the message with this number is acked (OK) or nacked (ABORTED), or when the
  // channel closes. Must be called in the same turn of the event loop as Publish(), because results
  // are not stored: afterwards it may fail with FAILED_PRECONDITION. Only one callback per message.
  void WhenConfirmed(uint64_t number, base::Callback<void(absl::Status)> done);
  const ConfirmWindow& confirms() const { return confirms_; }

 private:
  friend class ClientSession;

  struct Call {
    MethodId answer;
    Done done;
    OnGot got;         // Used instead of `done` for basic.get.
    std::string name;  // The consumer tag of basic.consume and basic.cancel.
  };

  // Called by the session. Must not be called from a callback.
  void OpenSent(Done done);
  // Returns false if no call is waiting for this method, which is a protocol error of the server.
  bool OnMethod(const Method& method);
  bool OnConfirmed(uint64_t number, bool multiple, bool acked);
  void OnDeliver(const BasicDeliver& deliver, std::string_view properties, std::string_view body,
                 const base::Bytes& whole);
  void OnReturned(const BasicReturn& returned, std::string_view properties, std::string_view body);
  bool OnGetResult(const BasicGetOk& got, std::string_view properties, std::string_view body,
                   const base::Bytes& whole);
  void Fail(const absl::Status& why);
  void ReturnMessages();  // Ends all consumers and returns their messages to the queues.

  absl::Status CheckOpen() const;
  template <typename M>
  void Send(const M& method);
  template <typename M>
  void CallServer(const M& method, MethodId answer, Done done, std::string name = "");
  bool Answered(MethodId answer, Reply reply);
  bool ConsumeAnswered(const BasicConsumeOk& ok);
  bool CancelAnswered(const BasicCancelOk& ok);
  bool OnGetEmpty();
  void CancelledByServer(const BasicCancel& cancel);
  bool ClosedByServer(const ChannelClose& close);
  bool CloseAnswered();
  absl::StatusOr<uint64_t> Publish(const Message& message, std::string_view body,
                                   const base::Bytes* shared);
  void AppendBody(std::string_view body, const base::Bytes* shared);
  uint64_t Numbered() { return confirming_ ? confirms_.Next() : 0; }
  void DropConsumer(std::string_view tag);

  ClientSession* session_;  // Null after the channel has closed.
  const uint16_t number_;
  absl::Status closed_;
  bool closing_ = false;  // channel.close has been sent.
  base::Ring<Call> calls_;
  uint64_t generated_tags_ = 0;
  std::map<std::string, std::unique_ptr<OnDelivery>, std::less<>> consumers_;
  // The consumer of the last delivery, as a cache; often it is the only one.
  std::string recent_tag_;
  OnDelivery* recent_consumer_ = nullptr;
  bool confirming_ = false;
  ConfirmWindow confirms_;
  std::map<uint64_t, base::Callback<void(absl::Status)>> waiting_for_confirm_;
  absl::AnyInvocable<void(ConfirmRange)> on_confirm_;
  absl::AnyInvocable<void(const ReturnedView&)> on_return_;
  absl::AnyInvocable<void(std::string_view)> on_cancelled_;
  absl::AnyInvocable<void(const absl::Status&)> on_closed_;
};

}  // namespace warren::amqp::client
