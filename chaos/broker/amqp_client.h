// AmqpClient: an AMQP 0-9-1 client with a simulated connection.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/properties.h"
#include "chaos/broker/broker_process.h"

namespace warren::broker_sim {

struct ReceivedMessage {
  uint64_t tag = 0;
  bool redelivered = false;
  bool returned = false;  // Received with basic.return: a `mandatory` message reached no queue.
  std::string properties = {};  // Encoded.
  std::string body = {};
};

// Receives the events of an AmqpClient.
class AmqpUser {
 public:
  virtual ~AmqpUser() = default;
  virtual void OnOpen() = 0;  // The channel is open.
  // The broker has closed the channel. Pending calls get no answer. OpenChannel() opens a new one.
  virtual void OnChannelClosed(uint16_t code, std::string_view text) = 0;
  // The connection has ended. Calls and messages without an answer may have been executed.
  virtual void OnLost() = 0;
  virtual void OnMessage(const ReceivedMessage& /*message*/) {}
  virtual void OnConsumerCancelled() {}  // By the broker.
  // The broker has confirmed or refused the message with the number `last` on this channel, or,
  // with `multiple`, all messages up to it.
  virtual void OnConfirm(uint64_t /*last*/, bool /*multiple*/, bool /*is_stored*/) {}
};

// Has one connection at a time, with one channel.
class AmqpClient final : public ClientEnd {
 public:
  explicit AmqpClient(AmqpUser* user) : user_(user) {}
  ~AmqpClient() override { Break(); }
  AmqpClient(const AmqpClient&) = delete;
  AmqpClient& operator=(const AmqpClient&) = delete;

  // Requires: !IsConnected().
  void Connect(const std::shared_ptr<BrokerProcess>& process, std::string user,
               std::string password);
  bool IsConnected() const { return handle_ != nullptr; }
  bool IsOpen() const { return is_open_; }
  // The text with which the broker has last closed the connection.
  const std::string& close_text() const { return close_text_; }
  void SetVhost(std::string vhost) { vhost_ = std::move(vhost); }  // For further connections.
  void OpenChannel();
  void Close();  // Sends connection.close; OnLost() follows.
  void Break();  // Without connection.close and without OnLost().

  // Sends the method and calls answer(reply), unless the channel or the connection ends before the
  // reply.
  using AnswerFn = absl::AnyInvocable<void(const amqp::Method& reply)>;
  template <typename MethodT>
  void Call(const MethodT& method, AnswerFn answer) {
    calls_.push_back(std::move(answer));
    Tell(method);
  }
  template <typename MethodT>
  void Tell(const MethodT& method) {
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, kChannel, method);
    SendBytes(std::move(bytes));
  }
  // Returns the number by which confirms on this channel identify the message.
  uint64_t Publish(std::string_view exchange, std::string_view key, std::string_view body,
                   bool mandatory = false);
  uint64_t Publish(const amqp::BasicPublish& method, const amqp::Properties& properties,
                   std::string_view body);

  void OnBytes(std::string_view bytes) override;
  void OnClosed() override;

 private:
  static constexpr uint16_t kChannel = 1;

  template <typename MethodT>
  void TellConnection(const MethodT& method) {
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, 0, method);
    SendBytes(std::move(bytes));
  }
  void SendBytes(std::string bytes);
  void OnFrame(const amqp::FrameView& frame);
  void OnMethod(const amqp::Method& method);
  bool OnHandshake(const amqp::Method& method);
  void OnBody(std::string_view part);
  void ForgetChannel();

  AmqpUser* const user_;
  std::weak_ptr<BrokerProcess> process_;
  SocketId socket_ = 0;
  ClientHandle handle_;  // Null: not connected.
  std::string vhost_ = "/";
  std::string name_;
  std::string password_;
  bool logs_in_late_ = false;
  std::string received_;
  std::string close_text_;
  bool is_open_ = false;
  std::deque<AnswerFn> calls_;  // Callbacks of pending calls, in order.
  uint64_t published_ = 0;
  ReceivedMessage message_;  // The message whose frames are arriving.
  uint64_t body_left_ = 0;
};

}  // namespace warren::broker_sim
