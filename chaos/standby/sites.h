// Sites: the two clusters of a run, the link between them, and the books of the oracles.
#pragma once

#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "chaos/seed_runs/seed_program.h"
#include "chaos/standby/deposit_book.h"
#include "chaos/standby/depot_watch.h"
#include "chaos/standby/running_backup.h"
#include "chaos/standby/site_user.h"
#include "chaos/standby/site_watch.h"
#include "chaos/standby/wan.h"

namespace warren::standby_sim {

// Each site has its own timeline. The one that runs takes the other along in small steps.
class Sites {
 public:
  // `setup` must outlive it.
  Sites(const StandbySetup& setup, const seed_runs::SeedTrace& trace);

  bool Prepare();  // Starts both clusters, and gives site A its definitions.
  seed_runs::SeedResult Result();

  Side active() const { return book_.active(); }
  Side standby() const { return OtherSide(book_.active()); }
  const cluster::Site& record(Side side) const { return watch_.record(side); }
  World& world(Side side) { return *worlds_[side]; }
  const Worlds& worlds() const { return worlds_; }
  node_sim::Timeline& timeline() { return timeline_; }
  base::Rng& rng() { return rng_; }
  Wan& wan() { return wan_; }
  JobBook& book() { return book_; }
  DepositBook& deposits() { return deposits_; }
  SiteWatch& watch() { return watch_; }
  DepotWatch& depots() { return depots_; }
  RunningBackup* backup() { return backup_.get(); }  // Null if the setup has none.
  UserGround GroundOf(Side side) { return {setup_, side, worlds_[side], book_, deposits_}; }
  bool IsClean() { return timeline_.verdict().IsClean() && b_.timeline().verdict().IsClean(); }

  // Submits the next record of a site, through any node. It may be refused, or get lost.
  using NextFn = absl::FunctionRef<absl::StatusOr<cluster::Site>(const cluster::Site&)>;
  void Order(Side side, NextFn next);
  uint64_t NewId() { return rng_.Next() | 1; }
  // Returns false if the time is over, or a rule was violated.
  bool RunUntil(Time end, absl::FunctionRef<bool()> holds);
  // Returns an empty text if all nodes of both sites report a standby that follows.
  std::string WhyNotFollowing();

 private:
  void StepForEver(World* world, World* other);

  const StandbySetup& setup_;
  World a_;
  World b_;
  const Worlds worlds_ = {&a_, &b_};
  node_sim::Timeline& timeline_ = a_.timeline();
  base::Rng rng_ = timeline_.MakeRng(node_sim::RngUse::kWorkload);
  JobBook book_{&timeline_};
  DepositBook deposits_;
  Wan wan_{setup_.wan, worlds_};
  SiteWatch watch_{&setup_, worlds_, &book_};
  DepotWatch depots_{worlds_, &book_, &deposits_};
  std::unique_ptr<RunningBackup> backup_;
  bool is_stepping_ = false;
};

}  // namespace warren::standby_sim
