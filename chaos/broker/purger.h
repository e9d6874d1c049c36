// Purger: a user that purges its queue, and tries to delete it while it has messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "chaos/broker/queue_history.h"
#include "chaos/broker/user.h"

namespace warren::broker_sim {

// Is the only user of its queue, and sends one request at a time, so it knows the number of
// messages. Each purge must report that number. It does not if a purge is executed twice. A
// deletion that was refused because of the messages must not delete the queue when it is empty
// later.
//
// The user often changes its node, so that its requests cross the network. After a request with an
// unknown outcome, it uses a new queue.
class Purger final : public User {
 public:
  using User::User;

  bool IsDone() const override { return !is_busy_; }
  std::string Describe() const override {
    return "the user of " + queue() + " waits for an answer";
  }
  void OnOpen() override;
  void OnLost() override;
  void OnConfirm(uint64_t last, bool multiple, bool is_stored) override;
  void OnChannelClosed(uint16_t code, std::string_view text) override;

 private:
  std::string queue() const;
  QueueHistory& history() const;
  void Act();
  void Answered();
  void ExpectMessages(uint32_t reported);

  uint64_t generation_ = 0;  // Of the queue.
  uint32_t messages_ = 0;
  bool is_busy_ = false;  // A request is pending.
};

}  // namespace warren::broker_sim
