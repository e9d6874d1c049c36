// The client as Asio coroutines, which run on the connection's io_context.
//
//   asio::awaitable<absl::Status> Run(asio::io_context* context) {
//     WARREN_CO_ASSIGN_OR_RETURN(auto connection, co_await co::Open(context, options));
//     WARREN_CO_ASSIGN_OR_RETURN(auto channel, co_await co::OpenChannel(connection));
//     const auto queue = co_await co::DeclareQueue(channel, QueueSpec("orders"));
//     WARREN_CO_RETURN_IF_ERROR(queue.status());
//     WARREN_CO_RETURN_IF_ERROR((co_await co::SelectConfirms(channel)).status());
//     co_return co_await co::PublishConfirmed(channel, "", "orders", properties, body);
//   }
//
// Coroutines take their parameters by value. When a coroutine resumes, the connection or channel
// may have been closed, so check is_open(). This file is separate from the callback interfaces, so
// that only code that uses coroutines includes Asio's templates.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/client/connection.h"
#include "base/bytes.h"

// Like base/status_macros.h, for coroutines.
#define WARREN_CO_RETURN_IF_ERROR(expression)                             \
  do {                                                                    \
    if (absl::Status warren_status = (expression); !warren_status.ok()) { \
      co_return warren_status;                                            \
    }                                                                     \
  } while (false)
#define WARREN_CO_ASSIGN_OR_RETURN(left, expression) \
  WARREN_CO_ASSIGN_OR_RETURN_NAMED_(WARREN_CO_CONCAT_(warren_or_, __COUNTER__), left, expression)
#define WARREN_CO_ASSIGN_OR_RETURN_NAMED_(result, left, expression) \
  auto result = (expression);                                       \
  if (!result.ok()) co_return std::move(result).status();           \
  left = *std::move(result)
#define WARREN_CO_CONCAT_(a, b) WARREN_CO_CONCAT_INNER_(a, b)
#define WARREN_CO_CONCAT_INNER_(a, b) a##b

namespace warren::amqp::client::co {

template <typename T>
using Awaitable = boost::asio::awaitable<T>;
using ConnectionPtr = std::shared_ptr<Connection>;
using ChannelPtr = std::shared_ptr<Channel>;

Awaitable<absl::StatusOr<ConnectionPtr>> Open(boost::asio::io_context* context,
                                              ConnectionOptions options);
Awaitable<absl::StatusOr<ChannelPtr>> OpenChannel(ConnectionPtr connection);
Awaitable<void> Close(ConnectionPtr connection);
// Waits until the connection closes, and returns the reason.
Awaitable<absl::Status> Closed(ConnectionPtr connection);
// Waits until WouldBlock() is false or the connection closes.
Awaitable<void> Writable(ConnectionPtr connection);

Awaitable<absl::StatusOr<Reply>> DeclareQueue(ChannelPtr channel, QueueSpec queue);
Awaitable<absl::StatusOr<Reply>> DeleteQueue(ChannelPtr channel, std::string queue,
                                             DeleteCondition condition = {});
Awaitable<absl::StatusOr<Reply>> PurgeQueue(ChannelPtr channel, std::string queue);
Awaitable<absl::StatusOr<Reply>> DeclareExchange(ChannelPtr channel, ExchangeSpec exchange);
Awaitable<absl::StatusOr<Reply>> DeleteExchange(ChannelPtr channel, std::string exchange,
                                                DeleteCondition condition = {});
Awaitable<absl::StatusOr<Reply>> Bind(ChannelPtr channel, BindingSpec binding);
Awaitable<absl::StatusOr<Reply>> Unbind(ChannelPtr channel, BindingSpec binding);
Awaitable<absl::StatusOr<Reply>> SetPrefetch(ChannelPtr channel, uint16_t count,
                                             PrefetchScope scope = PrefetchScope::kConsumer);
Awaitable<absl::StatusOr<Reply>> SelectConfirms(ChannelPtr channel);
Awaitable<absl::StatusOr<Reply>> SelectTransactions(ChannelPtr channel);
Awaitable<absl::StatusOr<Reply>> Commit(ChannelPtr channel);
Awaitable<absl::StatusOr<Reply>> Rollback(ChannelPtr channel);
Awaitable<absl::StatusOr<Reply>> Recover(ChannelPtr channel);
Awaitable<absl::StatusOr<Reply>> Consume(ChannelPtr channel, ConsumeSpec consumer,
                                         Channel::OnDelivery on_delivery);
Awaitable<absl::StatusOr<Reply>> Cancel(ChannelPtr channel, std::string consumer_tag);
Awaitable<absl::StatusOr<std::optional<Delivery>>> Get(ChannelPtr channel, std::string queue,
                                                       AckMode ack);
Awaitable<absl::StatusOr<Reply>> Close(ChannelPtr channel);

// Publishes a message and waits for its confirm. Returns OK if the server has accepted the message,
// ABORTED if it has nacked it, and FAILED_PRECONDITION without SelectConfirms().
Awaitable<absl::Status> PublishConfirmed(ChannelPtr channel, std::string exchange,
                                         std::string routing_key, std::string properties,
                                         base::Bytes body);
Awaitable<absl::Status> Confirmed(ChannelPtr channel, uint64_t number);

}  // namespace warren::amqp::client::co
