// The encoding of messages in queues. Format: docs/formats/message.md.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/properties.h"
#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "broker/messages/message_position.h"
#include "queue/command.h"
#include "queue/types.h"

namespace warren::broker {

// The data before the body. Borrowed.
struct MessageHead {
  std::string_view exchange;  // Truncated to 255 bytes, like the routing key.
  std::string_view routing_key;
  std::string_view properties;  // Flags and list, as received.
  bool has_deaths = false;      // The x-death header was written by a broker.
  // The keys of BCC, encoded by JoinKeys(). Needed for dead-lettering, which uses all keys of the
  // message. Never sent to consumers.
  std::string_view blind_keys = {};
};
std::string JoinKeys(std::span<const std::string> keys);
std::vector<std::string> SplitKeys(std::string_view joined);
base::Bytes EncodeMessageHead(const MessageHead& head);
// Copies the body.
base::Bytes EncodeMessage(const MessageHead& head, const base::BytesChain& body);
// Copies a small body, and shares the memory of a large one.
void AppendMessage(const MessageHead& head, const base::BytesChain& body, base::BytesChain* out);
base::BytesChain PackMessage(const MessageHead& head, const base::BytesChain& body);

struct StoredMessage {
  std::string_view exchange;
  std::string_view routing_key;
  // Exchange and routing key as consecutive short strings, in the format of basic.deliver.
  std::string_view names;
  std::string_view properties;
  bool has_deaths = false;
  std::string_view blind_keys;
  base::Bytes body;
};
// Borrows from `content` and shares its body. Returns DATA_LOSS for an invalid message.
absl::StatusOr<StoredMessage> ParseMessage(const base::Bytes& content);

// Returns how long a delayed-message exchange delays the message, or 0. The header x-delay contains
// the delay in milliseconds.
queue::Span DelayOf(const amqp::PropertiesView& properties);
// Negates the x-delay header of a message that was delayed, so that it is not delayed again.
void MarkAsDelayed(queue::Span delay, amqp::Properties* properties);

// Returns the properties of a message that its queue needs. Returns INVALID_ARGUMENT, with a text
// for the publisher, if the expiration is not a number of milliseconds or if deduplication headers
// are invalid.
absl::StatusOr<queue::NewMessage> DescribeMessage(const amqp::PropertiesView& properties,
                                                  uint64_t body_size, ProducerOwner owner);

}  // namespace warren::broker
