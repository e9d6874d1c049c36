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
  // If not empty, the message was published with another protocol, and `properties` are derived
  // from this; see amqp10::Envelope and mqtt::Envelope. Requires: replication::kProtocolEnvelopes.
  std::string_view envelope = {};
};
std::string JoinKeys(std::span<const std::string> keys);
base::Bytes EncodeMessageHead(const MessageHead& head);
// Copies the body.
base::Bytes EncodeMessage(const MessageHead& head, const base::BytesChain& body);
// Copies a small body, and shares the memory of a large one.
void AppendMessage(const MessageHead& head, const base::BytesChain& body, base::BytesChain* out);
base::BytesChain PackMessage(const MessageHead& head, const base::BytesChain& body);

// A stored message. No other code knows the stored format.
//
// Thread safety: a plain value. It borrows from the content, and shares the memory of the body.
class Message {
 public:
  // Returns DATA_LOSS for an invalid message.
  static absl::StatusOr<Message> Parse(const base::Bytes& content);

  const MessageHead& head() const { return head_; }
  std::string_view exchange() const { return head_.exchange; }
  std::string_view routing_key() const { return head_.routing_key; }
  // Returns the keys of BCC, which consumers must not see.
  std::vector<std::string> BlindKeys() const;
  bool has_deaths() const { return head_.has_deaths; }  // See MessageHead.
  const base::Bytes& body() const { return body_; }
  std::string_view envelope() const { return head_.envelope; }  // See MessageHead.
  // For queue::NewMessage::size. An envelope counts, because it can be as large as a body.
  uint32_t size() const { return static_cast<uint32_t>(body_.size() + envelope().size()); }
  // Leaves out malformed headers.
  amqp::Properties DecodeProperties() const { return amqp::Properties::DecodeValid(properties()); }

  // ---- In the encoding of AMQP 0-9-1
  std::string_view properties() const { return head_.properties; }  // Flags and list.
  std::string_view names() const { return names_; }  // Exchange and routing key as short strings.

 private:
  MessageHead head_;
  std::string_view names_;
  base::Bytes body_;
};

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
