// Users that publish and read with AMQP 0-9-1.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "chaos/streams/cursor.h"
#include "chaos/streams/stream_user.h"

namespace warren::stream_sim {

// Sends each message once. It is done when a message was confirmed after Finish().
class AmqpPublisher final : public StreamUser {
 public:
  using StreamUser::StreamUser;

  bool IsDone() const override { return is_satisfied_ && unconfirmed_.empty(); }
  void OnLost() override;
  void OnConfirm(uint64_t last, bool multiple, bool is_stored) override;

 private:
  void OnConnected() override;
  void Act();

  uint64_t sender_ = 0;
  std::map<uint64_t, MessageId> unconfirmed_;  // By their numbers on the channel.
  bool is_satisfied_ = false;
};

// Starts at another position with each connection.
class AmqpReader final : public StreamUser {
 public:
  using StreamUser::StreamUser;

  bool IsDone() const override { return cursor_ && cursor_->IsAtEnd(); }
  void OnLost() override;
  void OnMessage(const broker_sim::ReceivedMessage& message) override;
  void OnConsumerCancelled() override { Reconnect(); }

 private:
  void OnConnected() override;

  std::optional<Cursor> cursor_;
};

}  // namespace warren::stream_sim
