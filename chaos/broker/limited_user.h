// LimitedUser: a user whose permissions change while it publishes.
#pragma once

#include <cstdint>
#include <string>

#include "chaos/broker/publisher.h"
#include "chaos/broker/user.h"

namespace warren::broker_sim {

// An operator repeatedly grants and revokes one permission of this user, through the user's own
// node. After the node has confirmed a change, it must apply to the next message, also on existing
// connections. An unconfirmed change may take effect at any later time. Then this user stops,
// because its permissions are unknown.
class LimitedUser final : public User {
 public:
  LimitedUser(World* world, uint64_t number)
      : User(world, number, NameOf(number)), unconfirmed_(world) {}
  static std::string NameOf(uint64_t number);

  bool IsDone() const override { return !is_busy_; }
  std::string Describe() const override { return name_ + " waits for an answer"; }
  void OnOpen() override;
  void OnLost() override;
  void OnConfirm(uint64_t last, bool multiple, bool is_stored) override;
  void OnChannelClosed(uint16_t code, std::string_view text) override;

 private:
  void SetRight(bool may_write);
  void Publish();

  bool may_write_ = false;
  bool is_changing_ = false;   // A change of the permission is pending.
  bool is_uncertain_ = false;  // A change was never confirmed.
  bool is_busy_ = false;
  Unconfirmed unconfirmed_;
};

}  // namespace warren::broker_sim
