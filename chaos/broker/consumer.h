// Consumer: a user that consumes from one queue.
#pragma once

#include <string>
#include <utility>

#include "chaos/broker/user.h"

namespace warren::broker_sim {

// Acknowledges or requeues each message after a while, or disconnects without settling it. At the
// end of a run, it acknowledges all messages.
class Consumer : public User {
 public:
  Consumer(World* world, uint64_t number, std::string queue)
      : User(world, number), queue_(std::move(queue)) {}

  std::string Describe() const override { return "consumer of " + queue_; }
  void OnOpen() override;
  void OnMessage(const ReceivedMessage& message) override;
  void OnConsumerCancelled() override { Reconnect(); }

 private:
  const std::string queue_;
};

}  // namespace warren::broker_sim
