// Channel: basic.deliver and contents.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "broker/messages/restart_salt.h"
#include "broker/messages/sections.h"
#include "protocols/amqp091/channel.h"

namespace warren::broker::amqp091 {
namespace {

using amqp::FrameType;

// A queue in memory begins again with its first position when its node restarts.
std::optional<PositionWriter> PositionsFor(const Consumer* consumer,
                                           const ClientPlatform& platform) {
  if (consumer == nullptr || !consumer->options().wants_positions) return std::nullopt;
  const cluster::Queue& queue = *consumer->handle()->queue();
  if (!queue.is_durable()) return std::nullopt;
  const auto value_of = [&platform](const char* name, size_t bytes_max) {
    const cluster::GlobalParameter* const found = platform.topology()->FindGlobalParameter(name);
    return found == nullptr ? std::string() : found->value_json.substr(0, bytes_max);
  };
  return PositionWriter(
      absl::StrCat(platform.cluster, "/", value_of(kHistoryParameter, kHistoryBytesMax),
                   value_of(kRestartSaltParameter, kRestartSaltBytesMax), "/", queue.group.value()),
      &queue.config);
}

// Only the broker may set the header, so it is removed from a message without an envelope.
base::Bytes WithSectionsAsBody(const Message& message) {
  const bool has_sections = HasEnvelopeOfSections(message.head());
  const base::BytesChain body(message.body());
  const std::string properties = MarkSections(message.properties(), has_sections);
  return EncodeMessage({.exchange = {}, .routing_key = {}, .properties = properties},
                       has_sections ? base::BytesChain(ToSections(message.head(), body)) : body);
}

}  // namespace

void Channel::Deliver(const Deliveries& deliveries) {
  const Consumer* const consumer = deliveries.consumer;
  const cluster::Queue* const queue =
      consumer == nullptr ? nullptr : consumer->handle()->queue().get();
  const std::optional<PositionWriter> positions = PositionsFor(consumer, connection_.platform());
  uint64_t tag = deliveries.first.value();
  for (const replication::DeliveredMessage& delivered : deliveries.messages) {
    const absl::StatusOr<Message> message = Message::Parse(delivered.content);
    if (!message.ok()) {
      method_ = {};
      return Refuse(amqp::ReplyCode::kInternalError, std::string(message.status().message()));
    }
    const size_t payload =
        4 + amqp::ShortStringSize(deliveries.consumer_tag) + 8 + 1 + message->names().size();
    char* at = connection_.output().Extend(payload + amqp::kFrameOverhead);
    at = amqp::PutFrameHeader(at, FrameType::kMethod, number(), payload);
    at = amqp::PutInteger(at, amqp::BasicDeliver::kId.class_id);
    at = amqp::PutInteger(at, amqp::BasicDeliver::kId.method_id);
    at = amqp::PutShortString(at, deliveries.consumer_tag);
    at = amqp::PutInteger(at, tag++);
    *at++ = delivered.acquired > 0 ? 1 : 0;
    at = amqp::PutBytes(at, message->names());
    *at = amqp::kFrameEnd;
    const PositionWriter* const writer = positions ? &*positions : nullptr;
    if (consumer == nullptr || !consumer->options().wants_sections ||
        (message->envelope().empty() && !MentionsSections(message->properties()))) {
      WriteMessage(*message, delivered, queue, writer);
    } else {
      WriteMessage(*Message::Parse(WithSectionsAsBody(*message)), delivered, queue, writer);
    }
  }
  connection_.RequestFlush();
}

// `queue` is null for direct replies.
void Channel::WriteMessage(const Message& message, const replication::DeliveredMessage& delivered,
                           const cluster::Queue* queue, const PositionWriter* positions) {
  const bool has_counts = queue != nullptr && HasDeliveryCounts(*queue, delivered);
  if (!has_counts && positions == nullptr)
    return WriteContent(message.properties(), message.body());
  std::string changed;
  std::string_view properties = message.properties();
  if (has_counts) {
    amqp::Properties decoded = message.DecodeProperties();
    AddDeliveryCounts(delivered, &decoded);
    properties = changed = decoded.Encode();
  }
  if (positions != nullptr)
    properties = changed = positions->AddTo(properties, delivered.era, delivered.key);
  WriteContent(properties, message.body());
}

void Channel::WriteContent(std::string_view properties, const base::Bytes& body) {
  OutputQueue& output = connection_.output();
  amqp::AppendContentHeaderFrame(&output, number(), amqp::kBasicClass, body.size(), properties);
  const size_t frame_body_max = connection_.frame_bytes_max() - amqp::kFrameOverhead;
  for (size_t at = 0; at < body.size(); at += frame_body_max) {
    const size_t size = std::min(frame_body_max, body.size() - at);
    if (size < OutputQueue::kSliceMin) {
      amqp::AppendBodyFrame(&output, number(), body.view().substr(at, size));
      continue;
    }
    amqp::PutFrameHeader(output.Extend(amqp::kFrameHeaderSize), FrameType::kBody, number(), size);
    output.AppendSlice(body.Slice(at, size));
    *output.Extend(1) = amqp::kFrameEnd;
  }
}

}  // namespace warren::broker::amqp091
