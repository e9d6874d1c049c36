// LocalClient: an AMQP client in the node's process, without a socket.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>

#include "absl/time/time.h"

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/properties.h"
#include "amqp/reply.h"
#include "broker/access/authorizer.h"
#include "broker/broker.h"

namespace warren::management {

// Executes requests of HTTP users on queues, exchanges and bindings. It uses a normal connection of
// the broker, so permissions, limits and error texts are the same as for AMQP clients.
//
// Thread safety: one thread, but not a shard's, because calls wait for answers. Must be destroyed
// before the broker.
class LocalClient {
 public:
  using Refusal = std::optional<amqp::ReplyError>;  // None: success.

  LocalClient(broker::Broker* broker, broker::Peer peer);
  ~LocalClient();
  LocalClient(const LocalClient&) = delete;
  LocalClient& operator=(const LocalClient&) = delete;
  Refusal Open(const broker::Login& user, const std::string& vhost);

  // Sends the method and waits for its reply. After a refusal, other calls have no effect.
  template <typename Reply, typename Method>
  Refusal Call(const Method& method) {
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, 1, method);
    Send(bytes);
    return Await(Reply::kId);
  }

  // Publishes a message and waits until its queues have confirmed it. Sets `routed` to whether any
  // queue has received the message.
  Refusal Publish(std::string_view exchange, std::string_view routing_key,
                  const amqp::Properties& properties, std::string_view body, bool* routed);
  // Publishes a message without waiting. Requires: confirm.select was called.
  void PublishAhead(std::string_view exchange, std::string_view routing_key,
                    const amqp::Properties& properties, std::string_view body);
  // Waits until all published messages are confirmed. Sets `routed` to whether each of them has
  // reached a queue.
  Refusal AwaitConfirms(bool* routed);

  struct Message {
    uint64_t delivery_tag = 0;
    bool redelivered = false;
    std::string exchange;
    std::string routing_key;
    uint32_t messages_left = 0;  // Ready messages that remain in the queue.
    amqp::Properties properties;
    std::string body;
  };
  // Gets a message. Resets `message` if the queue is empty.
  Refusal Get(std::string_view queue, std::optional<Message>* message);
  // Starts a consumer with automatic acknowledgements. Afterwards, only Receive() and Close() may
  // be called.
  Refusal Consume(std::string_view queue);
  enum class Received : uint8_t { kMessage, kNone, kEnd };
  // Waits at most `timeout` for the next message. kEnd: the broker has ended the consumer.
  Received Receive(absl::Duration timeout, Message* message);
  void Acknowledge(uint64_t delivery_tag);
  void Reject(uint64_t delivery_tag, bool requeue);

  // Waits until the broker has executed all requests. Requeues messages that were neither
  // acknowledged nor rejected.
  void Close();

 private:
  class Wire;

  void Send(const std::string& bytes);
  // Returns the next frame; nullopt if the connection is closed or no frame arrives in time.
  std::optional<amqp::FrameView> Next();
  Refusal Await(amqp::MethodId reply);
  Refusal RefusalIn(const amqp::Method& method);
  Refusal TakeContent(Message* message);

  const std::shared_ptr<Wire> wire_;
  const broker::Peer peer_;
  bool is_open_ = false;
  // The timeout for each frame. A queue without a majority does not answer.
  absl::Duration timeout_ = absl::Seconds(30);
  uint64_t published_ = 0;
  std::set<uint64_t> unconfirmed_;  // The numbers of published messages.
  bool has_sent_body_ = false;      // Since the last AwaitConfirms().
  std::string frame_;               // The last frame.
};

}  // namespace warren::management
