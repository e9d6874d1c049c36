// Course: the course of a run, in which it acts as the operator of both sites.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"

#include "chaos/mqtt/devices.h"
#include "chaos/standby/salvage.h"
#include "chaos/standby/sites.h"

namespace warren::standby_sim {

// Functions that return a bool return false after a violation, unless their comment differs.
class Course {
 public:
  // `setup` must outlive it.
  Course(const StandbySetup& setup, const seed_runs::SeedTrace& trace)
      : setup_(setup), sites_(setup, trace) {}

  seed_runs::SeedResult Run();

 private:
  using MissingFn = absl::FunctionRef<std::string()>;  // Describes what is missing; empty: nothing.
  static constexpr Duration kTimeout = Seconds(60);

  Side active() const { return sites_.active(); }
  Side standby() const { return sites_.standby(); }
  const cluster::Site& record(Side side) const { return sites_.record(side); }

  // course.cc
  void Tend();
  bool TendUntil(Time end);
  bool Await(std::string rule, MissingFn what_is_missing);
  bool Begin();
  void AddUsers(Side side);
  std::string Pair(Side side);
  std::string PairIfAlone(Side side);
  bool AwaitFreshCut();
  bool RunWithFaults();
  void ChangeForEver();
  void SuspendFaults();
  void ResumeFaults();
  bool CanPromote(Side side) const;
  void Promote(const Promotion& promotion, Time end);
  bool SwitchOver(Time end);
  bool FailOver(Time end);
  void PauseANode(Side side);
  void RestoreLink();
  void GoBack();
  void End();
  bool AwaitBackup();
  bool AwaitJobs();
  bool AwaitDeposits();
  bool ResumeDevices();
  bool AwaitDevices();
  std::string FindInequality();

  // course_losses.cc
  bool Suffer(const Loss& loss);
  bool PrepareFor(const Loss& loss);
  std::string WhyNotUpgraded();
  bool RunProcedure(const Loss& loss, Side side, broker_sim::Procedure procedure);
  void OnLoss(const Loss& loss, Side side, bool fails_over);
  bool SwitchOverCalmly(int times);
  bool DeleteADepot();
  void MustFailOver();
  bool ReplaceStandby(uint64_t id);
  bool EndSetAside();

  const StandbySetup& setup_;
  Sites sites_;
  node_sim::Timeline& timeline_ = sites_.timeline();
  base::Rng& rng_ = sites_.rng();
  Salvage salvage_{&sites_};
  std::optional<mqtt_sim::Devices> devices_;
  seed_runs::Tally tally_;
  bool is_disturbed_ = true;
};

}  // namespace warren::standby_sim
