// Messages that the client receives and publishes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "amqp/properties.h"
#include "amqp/types.h"
#include "base/bytes.h"

namespace warren::amqp::client {

// A received message. Its views are valid only during the callback.
struct DeliveryView {
  DeliveryTag tag;
  bool redelivered = false;
  std::string_view consumer_tag;  // Empty for a message from basic.get.
  std::string_view exchange;
  std::string_view routing_key;
  std::string_view properties;  // Encoded; use PropertiesView::Parse().
  std::string_view body;
  // Only for basic.get: the number of messages that remain ready in the queue.
  uint32_t messages_left = 0;

  // Returns the body as Bytes that may be kept. Copies a small body from the read buffer, because a
  // slice would keep the whole buffer alive. Larger bodies have their own memory, which is shared.
  base::Bytes TakeBody() const { return whole.empty() ? base::Bytes::Copy(body) : whole; }
  base::Bytes whole;  // The body, unless it is in the read buffer.
};

// A copy of a received message, which can be kept.
struct Delivery {
  DeliveryTag tag;
  bool redelivered = false;
  std::string consumer_tag;
  std::string exchange;
  std::string routing_key;
  std::string properties;
  base::Bytes body;
  uint32_t messages_left = 0;

  static Delivery Copy(const DeliveryView& view);
  DeliveryView view() const;  // Valid as long as this object.
};

// A mandatory message that was not routed to any queue. Arrives before the message's confirm. Valid
// only during the callback.
struct ReturnedView {
  uint16_t code = 0;
  std::string_view text;
  std::string_view exchange;
  std::string_view routing_key;
  std::string_view properties;
  std::string_view body;
};

// A message to publish. Its views are not used after the call.
struct Message {
  std::string_view exchange = {};
  std::string_view routing_key = {};
  bool mandatory = false;
  // The result of Properties::Encode(), or the properties of a received message.
  std::string_view properties = {};
};

// Returns `properties`, or if it is empty, the encoding of a message without properties.
inline std::string_view PropertiesOrNone(std::string_view properties) {
  return properties.empty() ? std::string_view("\0\0", 2) : properties;
}

// The common parts of many messages, encoded once. Publishing with a template only copies these few
// bytes and the body. Immutable.
class PublishTemplate {
 public:
  // Returns INVALID_ARGUMENT if a name is longer than 255 bytes.
  static absl::StatusOr<PublishTemplate> Make(const Message& message);

 private:
  friend class Channel;
  // The basic.publish and content header frames, with zeros for the channel and the body size.
  std::string frames_;
  size_t header_at_ = 0;     // Offset of the second frame.
  size_t body_size_at_ = 0;  // Offset of the eight bytes of the body size.
};

}  // namespace warren::amqp::client
