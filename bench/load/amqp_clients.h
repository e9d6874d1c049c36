// Producers and consumers that use AMQP 0-9-1. Each has a channel of its own.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "amqp/client/channel.h"
#include "amqp/client/connection.h"
#include "bench/load/consumer.h"
#include "bench/load/producer.h"

namespace warren::load {

class AmqpProducer final : public Producer {
 public:
  AmqpProducer(const Options* options, const Place& place,
               std::shared_ptr<amqp::client::Connection> connection,
               std::shared_ptr<amqp::client::Channel> channel, ThreadStats* stats);

 private:
  bool CanPublish() const override;
  uint64_t Publish(Stamp stamp, uint64_t count) override;
  const amqp::client::ConfirmWindow& confirms() const override { return channel_->confirms(); }

  const std::shared_ptr<amqp::client::Connection> connection_;
  const std::shared_ptr<amqp::client::Channel> channel_;
  std::vector<amqp::client::PublishTemplate> messages_;  // Used in turn.
  std::string body_;
};

class AmqpConsumer final : public Consumer {
 public:
  AmqpConsumer(const Options* options, Place place,
               std::shared_ptr<amqp::client::Connection> connection,
               std::shared_ptr<amqp::client::Channel> channel, ThreadStats* stats);

  void OnDelivery(const amqp::client::DeliveryView& delivery);
  void AckRest() override;

 private:
  void OnProcessed(uint64_t tag) override;

  const std::shared_ptr<amqp::client::Connection> connection_;
  const std::shared_ptr<amqp::client::Channel> channel_;
  const uint32_t ack_every_;  // 0: automatic acknowledgement.
  uint32_t unacked_ = 0;
  amqp::DeliveryTag last_tag_;
};

}  // namespace warren::load
