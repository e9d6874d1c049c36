// Salvage: the operator's commands for messages that only one site has.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"

#include "broker/standby/returns/rejoin_planner.h"
#include "chaos/standby/sites.h"

namespace warren::standby_sim {

// Each function takes one step, and must be called again until its work is done.
class Salvage {
 public:
  explicit Salvage(Sites* sites) : sites_(*sites) {}

  // `standby rejoin`, if a failover has replaced a site. The broker makes the plan. The backup that
  // follows it is a model: it reads the planned entries, and releases their deposits.
  void RejoinIfReplaced();
  // `standby return --all --force` at both sites, or `standby discard --all`. Describes a copy
  // that is still set aside; returns an empty text if there is none.
  enum class Fate : uint8_t { kReturned, kDiscarded };
  std::string EndSetAside(Fate fate);
  // Describes such a copy of this site, or one that has not been compared with its source.
  std::string FindSetAside(Side side);
  std::string FindUncompared(Side side);

  void AddTo(seed_runs::Tally& tally) const;

 private:
  // The answer never comes if the process ends.
  struct Command {
    std::weak_ptr<BrokerProcess> process{};
    bool is_answered = false;
    absl::Status status{};
    std::optional<broker::RejoinPlan> plan{};
    bool IsRunning() const { return !is_answered && !process.expired(); }
  };
  using Task = absl::AnyInvocable<void(broker::SiteHost&, std::shared_ptr<Command>)>;

  std::shared_ptr<Command> Start(Side side, Task task);
  bool Save(const broker::RejoinPlan& plan);
  void CheckLacking(const broker::RejoinPlan::Queue& queue, const Deposits& saved);
  std::vector<cluster::Shared<cluster::Queue>> SetAsideAt(Side side);

  Sites& sites_;
  std::shared_ptr<Command> planning_ = std::make_shared<Command>();
  std::shared_ptr<Command> returning_ = std::make_shared<Command>();
  uint64_t saved_epoch_ = 0;
  uint64_t deposits_saved_ = 0;
  std::set<std::pair<Side, replication::GroupId>> ended_;  // Copies, for the tally.
};

}  // namespace warren::standby_sim
