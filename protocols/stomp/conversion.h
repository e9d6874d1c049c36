// Translates the destinations and headers of STOMP to exchanges, queues and properties, and back.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "amqp/properties.h"
#include "broker/clients/declarer.h"
#include "protocols/stomp/config.h"
#include "protocols/stomp/frame.h"

namespace warren::broker::stomp {

// The meaning of a destination header.
struct Address {
  enum class Kind : uint8_t {
    kQueue,          // /queue/NAME or NAME: declared on first use.
    kExistingQueue,  // /amq/queue/NAME
    kTopic,          // /topic/KEY
    kExchange,       // /exchange/NAME or /exchange/NAME/KEY
    kTemporary,      // /temp-queue/NAME: only in reply-to.
    kReply,          // /reply-queue/NAME
  };
  Kind kind = Kind::kQueue;
  std::string exchange = {};  // Empty: the default exchange.
  std::string key = {};       // The routing key, or the name of the queue.
};

// Returns NOT_FOUND for an unknown prefix, and INVALID_ARGUMENT if the rest is malformed.
absl::StatusOr<Address> ParseDestination(std::string_view text, const Config& config);
// Returns the destination header of a message that was published with these names.
std::string DestinationOf(std::string_view exchange, std::string_view key, const Config& config);

// Returns the queue that a SEND or SUBSCRIBE frame asks for. It has no name if the subscription
// needs a generated one. Returns INVALID_ARGUMENT if a header is not a number.
absl::StatusOr<QueueDeclaration> QueueFor(const Address& destination, const Frame& frame);
// Returns the name that RabbitMQ gives the queue of a durable subscription.
std::string DurableQueueName(std::string_view key, std::string_view id);

// Returns INVALID_ARGUMENT if a header does not fit into its property.
absl::StatusOr<amqp::Properties> PropertiesOf(const Frame& send);
void AppendHeaders(const amqp::Properties& properties, std::string* head);

// Returns the consumer arguments for the headers of SUBSCRIBE that concern streams.
absl::StatusOr<amqp::Table> StreamArgumentsOf(const Frame& subscribe);

}  // namespace warren::broker::stomp
