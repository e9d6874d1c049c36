#include "bench/load/amqp_clients.h"

#include <algorithm>
#include <utility>

#include "amqp/properties.h"

namespace warren::load {
namespace {

constexpr uint64_t kPublishedTogether = 16;  // Messages for each reading of the clock.
constexpr size_t kPendingMax = 10'000;       // For a slow consumer without a prefetch.

std::string EncodeProperties(const Options& options, int32_t number) {
  amqp::Properties properties;
  if (options.persistent) properties.delivery_mode = amqp::kPersistent;
  if (options.header_values > 0) properties.headers = amqp::Table{{"n", number}};
  return properties.Encode();
}

}  // namespace

AmqpProducer::AmqpProducer(const Options* options, const Place& place,
                           std::shared_ptr<amqp::client::Connection> connection,
                           std::shared_ptr<amqp::client::Channel> channel, ThreadStats* stats)
    : Producer(options, place, connection->context(), stats, kPublishedTogether),
      connection_(std::move(connection)),
      channel_(std::move(channel)),
      body_(options->size, 'x') {
  messages_.resize(std::max(options->header_values, 1U));
  for (size_t i = 0; i < messages_.size(); ++i) {
    const std::string properties = EncodeProperties(*options, static_cast<int32_t>(i));
    absl::StatusOr<amqp::client::PublishTemplate> message =
        amqp::client::PublishTemplate::Make({.exchange = place.exchange,
                                             .routing_key = place.routing_key,
                                             .mandatory = options->mandatory,
                                             .properties = properties});
    // The names are valid, because they were declared before.
    if (message.ok()) messages_[i] = *std::move(message);
  }
  channel_->OnConfirm([this](amqp::client::ConfirmRange range) {
    OnConfirm(range);
    Pump();
  });
  channel_->OnReturn(
      [this](const amqp::client::ReturnedView& returned) { OnReturn(returned.body); });
}

bool AmqpProducer::CanPublish() const {
  return channel_->is_open() && !connection_->blocked() && !connection_->WouldBlock();
}

uint64_t AmqpProducer::Publish(Stamp stamp, uint64_t count) {
  for (uint64_t published = 0; published < count; ++published, ++stamp.sequence) {
    WriteStamp(stamp, body_.data(), body_.size());
    if (!channel_->Publish(messages_[stamp.sequence % messages_.size()], body_).ok())
      return published;
  }
  return count;
}

AmqpConsumer::AmqpConsumer(const Options* options, Place place,
                           std::shared_ptr<amqp::client::Connection> connection,
                           std::shared_ptr<amqp::client::Channel> channel, ThreadStats* stats)
    : Consumer(options, place, connection->context(), stats),
      connection_(std::move(connection)),
      channel_(std::move(channel)),
      ack_every_(options->auto_ack ? 0 : options->multi_ack_every) {}

void AmqpConsumer::OnDelivery(const amqp::client::DeliveryView& delivery) {
  OnMessage(delivery.body, delivery.tag.value(), delivery.redelivered, connection_->reads());
  if (pending() > kPendingMax && !Done()) connection_->PauseReading();
}

void AmqpConsumer::OnProcessed(uint64_t tag) {
  // A finished consumer must not hold up the others on its connection.
  if (pending() == kPendingMax / 2 || Done()) connection_->ResumeReading();
  if (ack_every_ == 0) return;
  last_tag_ = amqp::DeliveryTag(tag);
  if (++unacked_ >= ack_every_ || Done()) AckRest();
}

void AmqpConsumer::AckRest() {
  if (unacked_ == 0) return;
  const auto extent = unacked_ == 1 ? amqp::client::Extent::kOne : amqp::client::Extent::kUpTo;
  unacked_ = 0;
  channel_->Ack(last_tag_, extent).IgnoreError();  // A closed channel is reported elsewhere.
}

}  // namespace warren::load
