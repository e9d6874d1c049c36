// SiteUser: the base class of the clients of a site.
#pragma once

#include <algorithm>
#include <string>

#include "chaos/broker/world.h"
#include "chaos/standby/deposit_book.h"
#include "chaos/standby/job_book.h"
#include "fmt/format.h"

namespace warren::standby_sim {

// All its parts must outlive the users.
struct UserGround {
  const StandbySetup& setup;
  Side side = 0;
  broker_sim::World* world = nullptr;
  JobBook& book;
  DepositBook& deposits;
};

// It always runs, and is refused while its site is not active.
class SiteUser : public broker_sim::User {
 public:
  explicit SiteUser(const UserGround& ground)
      : User(ground.world, ground.world->users().size()), ground_(ground) {}
  std::string Describe() const override { return fmt::format("user {} waits", number_); }
  void OnConsumerCancelled() override { Reconnect(); }

 protected:
  static void IgnoreReply(const amqp::Method&) {}

  // Returns whether the policy standby-confirm is in force on all nodes.
  bool WaitsForStandby() const {
    return std::ranges::all_of(world_->nodes(), [this](const auto& node) {
      const auto process = world_->ProcessOn(node->id());
      return process == nullptr || process->core().publisher().Get()->site().WaitsForStandby();
    });
  }

  const UserGround ground_;
};

}  // namespace warren::standby_sim
