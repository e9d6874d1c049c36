// Producers and consumers that use the stream protocol. Several can share a connection.
#pragma once

#include <cstdint>
#include <string>

#include "amqp/client/confirm_window.h"
#include "bench/load/consumer.h"
#include "bench/load/producer.h"
#include "bench/load/sockets/stream_connection.h"

namespace warren::load {

// A message is one data section of AMQP 1.0. Its publishing id is its sequence number. The
// publisher has no reference, so the server does not look for duplicates.
class StreamProducer final : public Producer {
 public:
  StreamProducer(const Options* options, const Place& place, StreamConnection::Ptr connection,
                 stream_protocol::PublisherId id, ThreadStats* stats);

  void OnAnswer(const stream_protocol::PublishConfirm& confirm);
  void OnAnswer(const stream_protocol::PublishError& error);

 private:
  bool CanPublish() const override { return connection_->CanSend(); }
  uint64_t Publish(Stamp stamp, uint64_t count) override;
  const amqp::client::ConfirmWindow& confirms() const override { return window_; }

  const StreamConnection::Ptr connection_;
  const uint32_t body_bytes_;
  std::string message_;
  stream_protocol::Publish command_;  // Reused, so that publishing does not allocate.
  amqp::client::ConfirmWindow window_;
};

// Grants one credit for each processed chunk. Skips compressed sub-batches, and checks no CRC.
class StreamConsumer final : public Consumer {
 public:
  StreamConsumer(const Options* options, Place place, StreamConnection::Ptr connection,
                 stream_protocol::SubscriptionId id, ThreadStats* stats);

  void OnChunk(const stream_protocol::DeliveredChunk& chunk);

 private:
  void OnProcessed(uint64_t credit) override;  // `credit` is 1 for the last message of a chunk.

  const StreamConnection::Ptr connection_;
  const stream_protocol::SubscriptionId id_;
  stream::Offset start_;  // The first chunk can have messages before it.
};

}  // namespace warren::load
