#include "amqp/client/message.h"

#include "absl/strings/str_cat.h"

#include "amqp/frame.h"
#include "amqp/methods.h"

namespace warren::amqp::client {

Delivery Delivery::Copy(const DeliveryView& view) {
  return {.tag = view.tag,
          .redelivered = view.redelivered,
          .consumer_tag = std::string(view.consumer_tag),
          .exchange = std::string(view.exchange),
          .routing_key = std::string(view.routing_key),
          .properties = std::string(view.properties),
          .body = view.TakeBody(),
          .messages_left = view.messages_left};
}

DeliveryView Delivery::view() const {
  return {.tag = tag,
          .redelivered = redelivered,
          .consumer_tag = consumer_tag,
          .exchange = exchange,
          .routing_key = routing_key,
          .properties = properties,
          .body = body.view(),
          .messages_left = messages_left,
          .whole = body};
}

absl::StatusOr<PublishTemplate> PublishTemplate::Make(const Message& message) {
  if (message.exchange.size() > kShortStringMax || message.routing_key.size() > kShortStringMax) {
    return absl::InvalidArgumentError(
        "the exchange name and the routing key must not be longer than 255 bytes");
  }
  PublishTemplate made;
  AppendMethodFrame(&made.frames_, 0,
                    BasicPublish{.exchange = message.exchange,
                                 .routing_key = message.routing_key,
                                 .mandatory = message.mandatory});
  made.header_at_ = made.frames_.size();
  AppendContentHeaderFrame(&made.frames_, 0, kBasicClass, 0, PropertiesOrNone(message.properties));
  made.body_size_at_ = made.header_at_ + kFrameHeaderSize + 4;  // After class and weight.
  return made;
}

}  // namespace warren::amqp::client
