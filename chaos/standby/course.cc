#include "chaos/standby/course.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/broker/ending.h"
#include "chaos/broker/simulation.h"
#include "chaos/seed_runs/draw.h"
#include "chaos/standby/definitions.h"
#include "chaos/standby/depositors.h"
#include "chaos/standby/simulation.h"
#include "chaos/standby/workers.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

using cluster::Site;
using cluster::SiteRole;
using seed_runs::DrawBetween;

constexpr uint64_t kChangeLabel = 711;
constexpr uint64_t kResumeLabel = 712;

}  // namespace

seed_runs::SeedResult Simulate(const StandbySetup& setup, const seed_runs::SeedTrace& trace) {
  return Course(setup, trace).Run();
}

seed_runs::SeedResult Course::Run() {
  if (sites_.Prepare() && Begin() && RunWithFaults()) End();
  seed_runs::SeedResult result = sites_.Result();
  salvage_.AddTo(result.tally);
  result.tally.Add(tally_);
  if (devices_) result.tally.Add(devices_->tally());
  return result;
}

// The operator's duties at any time.
void Course::Tend() {
  salvage_.RejoinIfReplaced();
  if (!sites_.world(0).has_lost_data() && !sites_.world(1).has_lost_data()) return;
  World& world = sites_.world(active());
  BrokerProcess* const process = MostCurrentIn(world);
  if (process == nullptr) return;
  cluster::Batch batch = MissingDefinitions(setup_, world, process->node());
  if (!batch.steps.empty()) process->Submit(std::move(batch), nullptr);
}

bool Course::TendUntil(Time end) {
  sites_.RunUntil(end, [this] {
    Tend();
    return false;
  });
  return sites_.IsClean();
}

// Requires: no faults strike.
bool Course::Await(std::string rule, MissingFn what_is_missing) {
  std::string missing;
  const bool holds = sites_.RunUntil(timeline_.now() + kTimeout, [&] {
    for (World* const world : sites_.worlds()) {
      for (const auto& node : world->nodes()) node->Start();
      broker_sim::Ending(world).ResumeVoting();
    }
    Tend();
    missing = what_is_missing();
    return missing.empty();
  });
  if (!holds && sites_.IsClean()) timeline_.Violated(std::move(rule), std::move(missing));
  return holds;
}

// ---- Pairing

bool Course::Begin() {
  AddUsers(0);
  if (setup_.has_mqtt) {
    const auto connect = [this](base::Rng& rng, mqtt_sim::Socket::Events events) {
      return broker_sim::ConnectDevice(sites_.world(active()), rng, std::move(events));
    };
    // A promotion publishes no wills.
    devices_.emplace(&timeline_, connect, mqtt_sim::Devices::Wills::kMayBeDropped);
    if (!ResumeDevices()) return false;
  }
  timeline_.Run(setup_.backlog);
  if (!Await("SitesArePaired", [this] { return PairIfAlone(0) + PairIfAlone(1); })) return false;
  AddUsers(1);
  return true;
}

void Course::AddUsers(Side side) {
  AddWorkers(sites_.GroundOf(side));
  AddDepositors(sites_.GroundOf(side));
}

std::string Course::Pair(Side side) {
  sites_.Order(side, [&](const Site& site) {
    const broker::Pairing pairing{.secret = std::string(broker::kSiteSecretBytesMin, 's'),
                                  .peer_addresses = AddressesOf(OtherSide(side), setup_)};
    const auto pair = side == active() ? broker::AllowStandby : broker::FollowActiveSite;
    return pair(site, pairing, sites_.NewId());
  });
  return fmt::format("site {} is not paired. ", kSideNames[side]);
}
std::string Course::PairIfAlone(Side side) {
  return record(side).role == SiteRole::kAlone ? Pair(side) : "";
}

// Waits until the standby has all that the active site has now.
bool Course::AwaitFreshCut() {
  const auto not_following = [this] { return sites_.WhyNotFollowing(); };
  if (!Await("StandbyFollows", not_following)) return false;
  const raft::LogTime since = SiteHostOf(*MostCurrentIn(sites_.world(active()))).context().Now();
  const bool holds = Await("StandbyFollows", [&]() -> std::string {
    if (std::string why = not_following(); !why.empty()) return why;
    const std::optional<cluster::SiteCut>& cut = record(standby()).cut;
    if (!cut || cut->time.value() <= since.value()) return "the cut is not recent";
    return salvage_.FindUncompared(0) + salvage_.FindUncompared(1);
  });
  sites_.watch().Resume();
  return holds;
}

// ---- Faults

bool Course::RunWithFaults() {
  for (World* const world : sites_.worlds()) world->StartFaults();
  sites_.wan().StartFaults();
  ChangeForEver();
  Time end = timeline_.now() + setup_.chaos;
  for (size_t i = 0; i < std::max(setup_.losses.size(), setup_.promotions.size()); ++i) {
    if (i < setup_.losses.size()) {
      if (!TendUntil(timeline_.now() + setup_.losses[i].after)) return false;
      const Time begin = timeline_.now();
      if (!Suffer(setup_.losses[i])) return false;
      end += timeline_.now() - begin;
    }
    if (i < setup_.promotions.size()) Promote(setup_.promotions[i], end);
  }
  return TendUntil(end);
}

void Course::ChangeForEver() {
  timeline_.In(seed_runs::DrawAround(rng_, setup_.change_every / 4), kChangeLabel, [this] {
    if (!is_disturbed_) return;
    ChangeForEver();
    // A standby must refuse them.
    const auto process = sites_.world(rng_.OneIn(8) ? standby() : active()).AnyReady(rng_);
    if (process != nullptr) process->Submit(DrawChange(rng_), nullptr);
  });
}

void Course::SuspendFaults() {
  for (World* const world : sites_.worlds()) world->SuspendFaults();
  sites_.wan().SetCalm(true);
}
void Course::ResumeFaults() {
  for (World* const world : sites_.worlds()) world->ResumeFaults();
  sites_.wan().SetCalm(false);
}

// ---- Promotions

bool Course::CanPromote(Side side) const {
  return record(side).role == SiteRole::kStandby && record(side).cut.has_value();
}

void Course::Promote(const Promotion& promotion, Time end) {
  // A standby without a cut promises nothing.
  const auto has_cut = [this] {
    Tend();
    return CanPromote(standby());
  };
  if (!sites_.RunUntil(end, has_cut) || timeline_.now() + promotion.after > end) return;
  if (!TendUntil(timeline_.now() + promotion.after)) return;
  if (setup_.watches_cuts) sites_.depots().Compare();
  if (!promotion.is_forced) {
    SwitchOver(end);
  } else if (CanPromote(standby())) {
    const bool has_failed_over = FailOver(end);
    RestoreLink();
    if (has_failed_over && promotion.is_false_alarm) GoBack();
  }
}

// Returns whether the sites have changed their roles. During faults, a failover may follow while
// the switchover is still under way.
bool Course::SwitchOver(Time end) {
  const Side side = standby();
  const Duration timeout = is_disturbed_ ? DrawBetween(rng_, Seconds(1), Seconds(8)) : Seconds(30);
  timeline_.Trace([] { return "-- switchover --"; });
  const auto is_requested = [&] { return record(side).switchover_timeout != 0; };
  sites_.RunUntil(end, [&] {
    if (is_requested() || record(side).role != SiteRole::kStandby) return true;
    sites_.Order(side, [&](const Site& site) {
      return broker::RequestSwitchover(site, absl::FromChrono(timeout));
    });
    return false;
  });
  if (is_disturbed_ && rng_.OneIn(4)) return false;
  sites_.RunUntil(end, [&] {
    const SiteRole role = record(side).role;
    return role == SiteRole::kActive || (role == SiteRole::kStandby && !is_requested());
  });
  return side == active();
}

// Leaves the link severed. Returns whether the sites have changed their roles.
bool Course::FailOver(Time end) {
  const Side side = standby();
  timeline_.Trace([] { return "-- failover --"; });
  if (devices_) devices_->Excuse();
  sites_.wan().SetSevered(true);
  if (rng_.OneIn(3)) {
    for (const auto& node : sites_.world(active()).nodes()) node->Kill();
  }
  if (rng_.OneIn(3)) PauseANode(side);
  return sites_.RunUntil(end, [&] {
    if (CanPromote(side)) sites_.Order(side, broker::ForcePromotion);
    return side == active();
  });
}

// Its classic copies can then become queues only after the promotion, or even after the rejoin.
void Course::PauseANode(Side side) {
  World& world = sites_.world(side);
  Node* const node = seed_runs::DrawOneOf(rng_, world.nodes()).get();
  node->Pause();
  world.timeline().In(DrawBetween(rng_, Seconds(1), Seconds(15)), kResumeLabel,
                      [node] { node->Resume(); });
}

void Course::RestoreLink() {
  timeline_.Run(DrawBetween(rng_, Duration(0), Seconds(3)));
  timeline_.Trace([] { return "-- the link is back --"; });
  sites_.wan().SetSevered(false);
}

// The operator promotes the old site again, instead of letting it rejoin.
void Course::GoBack() {
  const Side side = standby();
  const auto is_replaced = [&] { return record(side).role == SiteRole::kReplaced; };
  if (!sites_.RunUntil(timeline_.now() + Seconds(15), is_replaced)) return;
  timeline_.Trace([] { return "-- false alarm --"; });
  // A rejoin must not begin while this command may still take effect.
  SuspendFaults();
  const bool has_returned = sites_.RunUntil(timeline_.now() + kTimeout, [&] {
    const bool knows_epoch = record(side).epoch >= record(OtherSide(side)).epoch;
    if (is_replaced() && knows_epoch) sites_.Order(side, broker::ForcePromotion);
    return side == active();
  });
  if (!has_returned) timeline_.Violated("PromotionSucceeds", "the old site is not active again");
  ResumeFaults();
}

// ---- The end

void Course::End() {
  is_disturbed_ = false;
  sites_.wan().CalmDown();
  for (World* const world : sites_.worlds()) world->CalmDown();
  timeline_.Trace([] { return "-- calm --"; });
  if (!AwaitFreshCut() || (devices_ && !ResumeDevices())) return;
  if (setup_.ends_with_switchover) {
    // The nodes may have reported a cut from before the last fault.
    timeline_.Run(absl::ToChronoMicroseconds(broker::kFollowingLagMax));
    if (!AwaitFreshCut()) return;
    if (!SwitchOver(timeline_.now() + kTimeout) && sites_.IsClean())
      timeline_.Violated("SwitchoverSucceeds", record(standby()).switchover_failure);
  }
  for (World* const world : sites_.worlds()) world->FinishUsers();
  if ((devices_ && !AwaitDevices()) || !AwaitFreshCut() || !EndSetAside()) return;
  if (setup_.watches_cuts) sites_.depots().Compare();
  if (!AwaitBackup() || !AwaitJobs() || !AwaitDeposits()) return;
  if (!Await("StandbyCatchesUp", [this] { return FindInequality(); })) return;
  for (World* const world : sites_.worlds()) {
    if (sites_.IsClean()) broker_sim::Ending(world).Run();
  }
}

bool Course::AwaitBackup() {
  RunningBackup* const backup = sites_.backup();
  if (backup == nullptr) return true;
  const raft::LogTime since = sites_.book().clock(active());
  if (!Await("BackupFollows", [&] { return backup->WhyNoCutAfter(since); })) return false;
  backup->Check(sites_.world(active()), since);
  return sites_.IsClean();
}

// A backlog may need a long time, so the timeout applies to each job.
bool Course::AwaitJobs() {
  const JobBook& book = sites_.book();
  for (size_t left = book.Owed().size(); left > 0; left = book.Owed().size()) {
    const bool has_progress = Await("NoWorkIsLost", [&]() -> std::string {
      const std::vector<JobId> owed = book.Owed();
      if (owed.size() < left) return "";
      return fmt::format("{} confirmed jobs are not in the stream, such as job {}", owed.size(),
                         owed.front());
    });
    if (!has_progress) return false;
  }
  return true;
}

bool Course::AwaitDeposits() {
  std::set<std::string> audited;
  return Await("ConfirmedMessagesStay", [&]() -> std::string {
    World& world = sites_.world(active());
    BrokerProcess* const process = MostCurrentIn(world);
    if (process == nullptr) return "a node does not serve";
    for (const auto& [name, queue] : world.CatalogOf(process->node()).FindVhost("/")->queues) {
      if (name.starts_with(kDepotPrefix) && audited.insert(name).second)
        AddAuditor(sites_.GroundOf(active()), *queue);
    }
    const std::vector<DepositId> owed = sites_.deposits().Owed();
    if (owed.empty()) return "";
    return fmt::format("{} confirmed deposits exist nowhere, such as {}", owed.size(),
                       owed.front());
  });
}

bool Course::ResumeDevices() {
  devices_->Resume();
  return Await("ClientsAreAnswered",
               [this] { return devices_->is_subscribed() ? "" : "the reader of MQTT waits"; }) &&
         TendUntil(timeline_.now() + Seconds(2));
}

bool Course::AwaitDevices() {
  devices_->Finish();
  std::optional<seed_runs::Violation> missing;
  sites_.RunUntil(timeline_.now() + kTimeout, [&] {
    missing = devices_->FindMissing(broker_sim::StoresOf(sites_.world(active())));
    return !missing;
  });
  if (missing && sites_.IsClean()) timeline_.Violated(missing->rule, missing->details);
  return sites_.IsClean();
}

std::string Course::FindInequality() {
  const auto first = sites_.world(active()).AnyReady(rng_);
  const auto second = sites_.world(standby()).AnyReady(rng_);
  if (first == nullptr || second == nullptr) return "no node of a site is ready";
  const std::string difference =
      FindDifference(SiteHostOf(*first).context().state(), SiteHostOf(*second).context().state());
  return difference.empty() ? sites_.watch().FindCopyBehind() : difference;
}

}  // namespace warren::standby_sim
