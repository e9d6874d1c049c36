#include "chaos/streams/amqp_users.h"

#include <array>
#include <string>

#include "amqp/properties.h"
#include "amqp/table.h"

namespace warren::stream_sim {
namespace {

constexpr size_t kUnconfirmedMessagesMax = 100;

// Rounds a time down to seconds, which is the unit of AMQP.
amqp::Value OffsetArgument(stream::OffsetSpec& start) {
  if (const auto* const offset = std::get_if<Offset>(&start)) {
    return static_cast<int64_t>(offset->value());
  }
  if (auto* const time = std::get_if<stream::Timestamp>(&start)) {
    time->ms -= time->ms % 1000;
    return amqp::Timestamp{static_cast<uint64_t>(time->ms / 1000)};
  }
  constexpr std::array kNames = {"first", "last", "next"};
  return kNames[static_cast<size_t>(std::get<stream::NamedOffset>(start))];
}

}  // namespace

// ---- AmqpPublisher ------------------------------------------------------------------------------

void AmqpPublisher::OnConnected() {
  sender_ = book_.NewSender();  // Messages of an earlier connection may still be under way.
  client_.Call(amqp::ConfirmSelect{}, [this](const amqp::Method&) { Act(); });
}

void AmqpPublisher::OnLost() {
  unconfirmed_.clear();
  User::OnLost();
}

void AmqpPublisher::Act() {
  if (is_satisfied_) return;
  ActLater([this] { Act(); });
  if (unconfirmed_.size() >= kUnconfirmedMessagesMax || !client_.IsOpen()) return;
  for (uint64_t count = rng_.Between(1, 4); count > 0; --count) {
    const std::optional<std::string> value = DrawFilterValue(rng_);
    amqp::Properties properties;
    if (value) properties.headers = amqp::Table{{"x-stream-filter-value", *value}};
    const MessageId id = book_.Publish(sender_, value);
    unconfirmed_[client_.Publish({.routing_key = book_.setup().name}, properties,
                                 DrawBody(rng_, id))] = id;
  }
}

void AmqpPublisher::OnConfirm(uint64_t last, bool multiple, bool is_stored) {
  const auto first = multiple ? unconfirmed_.begin() : unconfirmed_.lower_bound(last);
  const auto end = unconfirmed_.upper_bound(last);
  for (auto at = first; at != end && is_stored; ++at) book_.Confirm(at->second);
  unconfirmed_.erase(first, end);
  is_satisfied_ |= is_stored && is_finishing_;
}

// ---- AmqpReader ---------------------------------------------------------------------------------

void AmqpReader::OnConnected() {
  StreamSelection selection = book_.DrawSelection(rng_);
  amqp::Table arguments = {{"x-stream-offset", OffsetArgument(selection.start)}};
  if (const auto& values = selection.filter_values; !values.empty()) {
    arguments.Set("x-stream-filter", amqp::Array(values.begin(), values.end()));
    arguments.Set("x-stream-match-unfiltered", selection.matches_unfiltered);
  }
  cursor_.emplace(&book_, number_, selection);
  const std::string encoded = amqp::EncodeTable(arguments);
  client_.Call(amqp::BasicQos{.prefetch_count = static_cast<uint16_t>(rng_.Between(10, 200))},
               [](const amqp::Method&) {});
  client_.Call(
      amqp::BasicConsume{.queue = book_.setup().name, .arguments = amqp::TableView(encoded)},
      [this](const amqp::Method&) { cursor_->OnStarted(std::nullopt); });
}

void AmqpReader::OnLost() {
  cursor_.reset();
  User::OnLost();
}

// For a stream, basic.nack means the same as basic.ack.
void AmqpReader::OnMessage(const broker_sim::ReceivedMessage& message) {
  const amqp::Table headers =
      amqp::Properties::DecodeValid(message.properties).headers.value_or(amqp::Table());
  const amqp::Value* const header = headers.Find("x-stream-offset");
  const std::optional<int64_t> offset = header == nullptr ? std::nullopt : header->AsInteger();
  if (!offset) return book_.Violated("MessagesWerePublished", "a message has no x-stream-offset");
  cursor_->OnMessage(Offset(static_cast<uint64_t>(*offset)), message.body);
  Later(Milliseconds(10), [this, tag = message.tag] {
    if (!client_.IsOpen()) return;
    if (!rng_.OneIn(20)) return client_.Tell(amqp::BasicAck{.delivery_tag = tag});
    client_.Tell(amqp::BasicNack{.delivery_tag = tag, .requeue = true});
  });
}

}  // namespace warren::stream_sim
