#include "chaos/standby/simulation.h"

#include <string>
#include <utility>

#include "absl/functional/function_ref.h"

#include "chaos/broker/ending.h"
#include "chaos/broker/simulation.h"
#include "chaos/seed_runs/draw.h"
#include "chaos/standby/definitions.h"
#include "chaos/standby/site_watch.h"
#include "chaos/standby/wan.h"
#include "chaos/standby/workers.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

using cluster::Site;
using cluster::SiteRole;
using seed_runs::DrawBetween;

constexpr uint64_t kStepLabel = 710;
constexpr uint64_t kChangeLabel = 711;
constexpr uint64_t kResumeLabel = 712;
constexpr Duration kStep = Milliseconds(1);
constexpr Duration kLookEvery = Milliseconds(100);
constexpr Duration kTimeout = Seconds(60);

seed_runs::SeedTrace WithPrefix(Side side, const seed_runs::SeedTrace& trace) {
  if (trace == nullptr) return nullptr;
  return [=](std::string_view line) { trace(fmt::format("{} {}", kSideNames[side], line)); };
}

// Acts as the operator of both sites. Each site has its own timeline. The one that runs takes the
// other along in small steps.
class Simulation {
 public:
  Simulation(const StandbySetup& setup, const seed_runs::SeedTrace& trace)
      : setup_(setup),
        a_(setup.sites[0], WithPrefix(0, trace)),
        b_(setup.sites[1], WithPrefix(1, trace)) {}

  seed_runs::SeedResult Run() {
    for (const Side side : kSides) {
      worlds_[side]->AfterEachPass([this, side](Node& node) {
        wan_.LookAt(side, node);
        if (wan_.HasBegun(side, node))
          book_.OnClock(side, SiteHostOf(*worlds_[side]->ProcessOn(node.id())).context().Now());
        watch_.LookAt(side, node);
      });
    }
    if (a_.Prepare() && b_.Prepare() && Begin()) {
      RunWithFaults();
      End();
    }
    seed_runs::SeedResult result = broker_sim::ResultOf(a_);
    const seed_runs::SeedResult of_b = broker_sim::ResultOf(b_);
    if (!result.violation) result.violation = of_b.violation;
    result.hash = result.hash.value_or(0) ^ of_b.hash.value_or(0);
    result.tally.Add(of_b.tally);
    result.tally.Add("fault.site_link", wan_.faults(), "times");
    book_.AddTo(result.tally);
    watch_.AddTo(result.tally);
    return result;
  }

 private:
  using MissingFn = absl::FunctionRef<std::string()>;  // Describes what is missing; empty: nothing.

  Side active() const { return book_.active(); }
  Side standby() const { return OtherSide(book_.active()); }
  bool IsClean() { return timeline_.verdict().IsClean() && b_.timeline().verdict().IsClean(); }

  void StepForEver(World* world, World* other) {
    world->timeline().In(kStep, kStepLabel, [this, world, other] {
      StepForEver(world, other);
      if (std::exchange(is_stepping_, true)) return;
      other->timeline().Run(kStep);
      is_stepping_ = false;
      if (setup_.watches_cuts) watch_.CheckCut();
      const auto& violation = other->timeline().verdict().first();
      if (violation) world->timeline().Violated(violation->rule, violation->details);
    });
  }

  // Submits the next record of a site, through any node. It may be refused, or get lost.
  void Order(Side side, absl::FunctionRef<absl::StatusOr<Site>(const Site&)> next) {
    const std::shared_ptr<BrokerProcess> process = worlds_[side]->AnyReady(rng_);
    if (process == nullptr) return;
    const Site& now = watch_.record(side);
    absl::StatusOr<Site> record = next(now);
    if (!record.ok()) return;
    record->version = now.version + 1;
    process->Submit(cluster::PutSite{*std::move(record)}, nullptr);
  }

  // Returns false if the time is over, or a rule was violated.
  bool RunUntil(Time end, absl::FunctionRef<bool()> holds) {
    while (IsClean() && timeline_.now() < end) {
      if (holds()) return true;
      timeline_.Run(kLookEvery);
    }
    return false;
  }

  bool Await(std::string rule, MissingFn what_is_missing) {
    std::string missing;
    const bool holds = RunUntil(timeline_.now() + kTimeout, [&] {
      for (World* const world : worlds_) broker_sim::Ending(world).ResumeVoting();
      missing = what_is_missing();
      return missing.empty();
    });
    if (!holds && IsClean()) timeline_.Violated(std::move(rule), std::move(missing));
    return holds;
  }

  // ---- The start

  bool Begin() {
    if (!a_.Order(FirstDefinitions(setup_))) {
      timeline_.Violated("ChainIsDefined", "the catalog has refused the first definitions");
      return false;
    }
    StepForEver(&a_, &b_);
    StepForEver(&b_, &a_);
    AddWorkers(setup_, 0, &a_, &book_);
    timeline_.Run(setup_.backlog);
    if (!Await("SitesArePaired", [this] { return Pair(0) + Pair(1); })) return false;
    AddWorkers(setup_, 1, &b_, &book_);
    return true;
  }

  std::string Pair(Side side) {
    if (watch_.record(side).role != SiteRole::kAlone) return "";
    Order(side, [&](const Site& site) {
      const broker::Pairing pairing{.secret = std::string(broker::kSiteSecretBytesMin, 's'),
                                    .peer_addresses = AddressesOf(OtherSide(side), setup_)};
      return (side == 0 ? broker::AllowStandby : broker::FollowActiveSite)(site, pairing, Random());
    });
    return fmt::format("site {} is alone. ", kSideNames[side]);
  }
  uint64_t Random() { return rng_.Next() | 1; }

  // ---- Faults and promotions

  void RunWithFaults() {
    for (World* const world : worlds_) world->StartFaults();
    wan_.StartFaults();
    ChangeForEver();
    const Time end = timeline_.now() + setup_.chaos;
    for (const Promotion& promotion : setup_.promotions) {
      // A standby without a cut promises nothing.
      const auto has_cut = [this] {
        RejoinIfReplaced();
        const Site& site = watch_.record(standby());
        return site.role == SiteRole::kStandby && site.cut.has_value();
      };
      if (!RunUntil(end, has_cut) || timeline_.now() + promotion.after > end) break;
      timeline_.Run(promotion.after);
      if (promotion.is_forced) {
        FailOver(end);
      } else {
        SwitchOver(end);
      }
    }
    RunUntil(end, [this] {
      RejoinIfReplaced();
      return false;
    });
  }

  void ChangeForEver() {
    timeline_.In(seed_runs::DrawAround(rng_, setup_.change_every / 4), kChangeLabel, [this] {
      if (!is_disturbed_) return;
      ChangeForEver();
      // A standby must refuse them.
      const auto process = worlds_[rng_.OneIn(8) ? standby() : active()]->AnyReady(rng_);
      if (process != nullptr) process->Submit(DrawChange(rng_), nullptr);
    });
  }

  // Returns whether the sites have changed their roles. During faults, a failover may follow while
  // the switchover is still under way.
  bool SwitchOver(Time end) {
    const Side side = standby();
    const Duration timeout =
        is_disturbed_ ? DrawBetween(rng_, Seconds(1), Seconds(8)) : Seconds(30);
    timeline_.Trace([] { return "-- switchover --"; });
    const auto is_requested = [&] { return watch_.record(side).switchover_timeout != 0; };
    RunUntil(end, [&] {
      if (is_requested() || watch_.record(side).role != SiteRole::kStandby) return true;
      Order(side, [&](const Site& site) {
        return broker::RequestSwitchover(site, absl::FromChrono(timeout));
      });
      return false;
    });
    if (is_disturbed_ && rng_.OneIn(4)) return false;
    RunUntil(end, [&] {
      const SiteRole role = watch_.record(side).role;
      return role == SiteRole::kActive || (role == SiteRole::kStandby && !is_requested());
    });
    return side == active();
  }

  void FailOver(Time end) {
    const Side side = standby();
    const auto can_promote = [&] {
      return watch_.record(side).role == SiteRole::kStandby && watch_.record(side).cut;
    };
    if (!can_promote()) return;
    timeline_.Trace([] { return "-- failover --"; });
    wan_.SetSevered(true);
    if (rng_.OneIn(3)) {
      for (const auto& node : worlds_[active()]->nodes()) node->Kill();
    }
    if (rng_.OneIn(3)) PauseANode(side);
    RunUntil(end, [&] {
      if (can_promote()) Order(side, broker::ForcePromotion);
      return side == active();
    });
    timeline_.Run(DrawBetween(rng_, Duration(0), Seconds(3)));
    timeline_.Trace([] { return "-- the link is back --"; });
    wan_.SetSevered(false);
  }

  // Its classic copies can then become queues only after the promotion, or even after the rejoin.
  void PauseANode(Side side) {
    Node* const node = seed_runs::DrawOneOf(rng_, worlds_[side]->nodes()).get();
    node->Pause();
    worlds_[side]->timeline().In(DrawBetween(rng_, Seconds(1), Seconds(15)), kResumeLabel,
                                 [node] { node->Resume(); });
  }

  // After a switchover, the site must become the standby by itself.
  void RejoinIfReplaced() {
    if (!book_.has_failed_over() || watch_.record(standby()).role != SiteRole::kReplaced) return;
    Order(standby(), [this](const Site& site) { return broker::Rejoin(site, Random()); });
  }

  // ---- The end

  void End() {
    is_disturbed_ = false;
    wan_.CalmDown();
    for (World* const world : worlds_) world->CalmDown();
    timeline_.Trace([] { return "-- calm --"; });
    const auto not_following = [this] { return WhyNotFollowing(); };
    if (!Await("StandbyFollows", not_following)) return;
    if (setup_.ends_with_switchover) {
      // The nodes may have reported a cut from before the last fault.
      timeline_.Run(absl::ToChronoMicroseconds(broker::kFollowingLagMax));
      if (!Await("StandbyFollows", not_following)) return;
      if (!SwitchOver(timeline_.now() + kTimeout) && IsClean())
        timeline_.Violated("SwitchoverSucceeds", watch_.record(standby()).switchover_failure);
    }
    for (World* const world : worlds_) world->FinishUsers();
    if (!Await("StandbyFollows", not_following) || !AwaitJobs()) return;
    if (!Await("StandbyCatchesUp", [this] { return FindInequality(); })) return;
    for (World* const world : worlds_) {
      if (IsClean()) broker_sim::Ending(world).Run();
    }
  }

  std::string WhyNotFollowing() {
    RejoinIfReplaced();
    const Site& first = watch_.record(active());
    const Site& second = watch_.record(standby());
    if (first.role != SiteRole::kActive || second.role != SiteRole::kStandby ||
        second.switchover_timeout != 0 || first.runs_alone) {
      return fmt::format("site {} is {}{}, and the other is {}{}", kSideNames[active()],
                         SiteRoleName(first.role), first.runs_alone ? " and runs alone" : "",
                         SiteRoleName(second.role), second.switchover_timeout ? ", switching" : "");
    }
    uint64_t active_clock = 0;
    for (const Side side : {active(), standby()}) {
      for (const auto& node : worlds_[side]->nodes()) {
        const std::string name =
            fmt::format("n{} of site {}", node->id().value(), kSideNames[side]);
        const auto process = worlds_[side]->ProcessOn(node->id());
        if (process == nullptr || !process->IsReady()) return name + " is not ready";
        broker::SiteStatus status = SiteHostOf(*process).GetStatus();
        // The lag that a standby reports includes the time by which its clock is ahead.
        const uint64_t clock = SiteHostOf(*process).context().Now().value();
        if (side == active()) active_clock = clock;
        if (status.lag && clock > active_clock)
          *status.lag -= absl::Microseconds(clock - active_clock);
        if (status.IsFollowing()) continue;
        return fmt::format("{} reports a lag of {} and {} incomplete queues. {}", name,
                           absl::FormatDuration(status.lag.value_or(absl::InfiniteDuration())),
                           status.incomplete.size(), status.problem);
      }
    }
    return "";
  }

  // A backlog may need a long time, so the timeout applies to each job.
  bool AwaitJobs() {
    for (size_t left = book_.Owed().size(); left > 0; left = book_.Owed().size()) {
      const bool has_progress = Await("NoWorkIsLost", [&]() -> std::string {
        const std::vector<JobId> owed = book_.Owed();
        if (owed.size() < left) return "";
        return fmt::format("{} confirmed jobs are not in the stream, such as job {}", owed.size(),
                           owed.front());
      });
      if (!has_progress) return false;
    }
    return true;
  }

  std::string FindInequality() {
    const auto first = worlds_[active()]->AnyReady(rng_);
    const auto second = worlds_[standby()]->AnyReady(rng_);
    if (first == nullptr || second == nullptr) return "no node of a site is ready";
    const std::string difference =
        FindDifference(SiteHostOf(*first).context().state(), SiteHostOf(*second).context().state());
    return difference.empty() ? watch_.FindCopyBehind() : difference;
  }

  const StandbySetup& setup_;
  World a_;
  World b_;
  const Worlds worlds_ = {&a_, &b_};
  node_sim::Timeline& timeline_ = a_.timeline();
  base::Rng rng_ = timeline_.MakeRng(node_sim::RngUse::kWorkload);
  JobBook book_{&timeline_};
  Wan wan_{setup_.wan, worlds_};
  SiteWatch watch_{&setup_, worlds_, &book_};
  bool is_stepping_ = false;
  bool is_disturbed_ = true;
};

}  // namespace

seed_runs::SeedResult Simulate(const StandbySetup& setup, const seed_runs::SeedTrace& trace) {
  return Simulation(setup, trace).Run();
}

}  // namespace warren::standby_sim
