// Publisher: a user that publishes with confirms to queues that exist during the whole run.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/broker/message_ledger.h"
#include "chaos/broker/user.h"

namespace warren::broker_sim {

// The unconfirmed messages of a channel, by their numbers on the channel.
class Unconfirmed {
 public:
  explicit Unconfirmed(World* world) : world_(world) {}
  void Add(uint64_t number, MessageId message) { messages_.emplace(number, message); }
  void Resolve(uint64_t last, bool multiple, bool is_stored);
  void Clear() { messages_.clear(); }
  size_t size() const { return messages_.size(); }

 private:
  World* const world_;
  std::map<uint64_t, MessageId> messages_;
};

class Publisher : public User {
 public:
  Publisher(World* world, uint64_t number) : User(world, number), unconfirmed_(world) {}

  bool IsDone() const override { return unconfirmed_.size() == 0; }
  std::string Describe() const override;
  void OnOpen() override;
  void OnLost() override;
  void OnConfirm(uint64_t last, bool multiple, bool is_stored) override {
    unconfirmed_.Resolve(last, multiple, is_stored);
  }

 protected:
  virtual void PublishAny();  // Chooses an exchange and a routing key, and calls Publish().
  // `queues` must deliver the message if it is confirmed.
  void Publish(std::string_view exchange, std::string_view key, std::vector<std::string> queues);

 private:
  void Act();

  Unconfirmed unconfirmed_;
};

}  // namespace warren::broker_sim
