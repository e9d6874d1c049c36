#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/client/connection.h"
#include "base/containers/ring.h"

namespace warren::amqp::client {

// Makes a consumer's deliveries awaitable, for code that handles one message after the other:
//
//   auto queue = DeliveryQueue::Make(connection, {.bytes_max = 8 << 20});
//   ... co_await co::Consume(channel, ConsumeSpec("orders"), DeliveryQueue::Into(queue));
//   while (true) {
//     absl::StatusOr<Delivery> delivery = co_await DeliveryQueue::Next(queue);
//
// Buffers deliveries until the code takes them. The prefetch limits their number. While more than
// `bytes_max` bytes are buffered, with or without a prefetch, the whole connection stops reading.
//
// Thread safety: use it only on the connection's thread. Only one coroutine may wait in Next() at a
// time.
class DeliveryQueue {
 public:
  struct Config {
    // Size of the buffered messages, including an overhead per message. The last message may exceed
    // the limit.
    size_t bytes_max = 16u << 20;
  };

  static std::shared_ptr<DeliveryQueue> Make(std::shared_ptr<Connection> connection, Config config);
  explicit DeliveryQueue(std::shared_ptr<Connection> connection, Config config);

  static Channel::OnDelivery Into(std::shared_ptr<DeliveryQueue> queue);

  // Returns the next message. After End() and the last buffered message, returns the reason.
  static boost::asio::awaitable<absl::StatusOr<Delivery>> Next(
      std::shared_ptr<DeliveryQueue> queue);

  // Call this when the consumer is cancelled, or the channel or connection closes: no more messages
  // will arrive.
  void End(const absl::Status& why);

  size_t size() const { return waiting_.size(); }

 private:
  void Push(const DeliveryView& view);
  Delivery Pop();
  static size_t CostOf(const Delivery& delivery);

  const std::shared_ptr<Connection> connection_;
  const Config config_;
  base::Ring<Delivery> waiting_;
  size_t bytes_ = 0;
  absl::Status end_;
  absl::AnyInvocable<void()> wake_;
};

}  // namespace warren::amqp::client
