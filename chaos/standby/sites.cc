#include "chaos/standby/sites.h"

#include <memory>
#include <string_view>
#include <utility>

#include "chaos/broker/simulation.h"
#include "chaos/standby/definitions.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

using cluster::Site;
using cluster::SiteRole;

constexpr uint64_t kStepLabel = 710;
constexpr Duration kStep = Milliseconds(1);
constexpr Duration kLookEvery = Milliseconds(100);

seed_runs::SeedTrace WithPrefix(Side side, const seed_runs::SeedTrace& trace) {
  if (trace == nullptr) return nullptr;
  return [=](std::string_view line) { trace(fmt::format("{} {}", kSideNames[side], line)); };
}

}  // namespace

Sites::Sites(const StandbySetup& setup, const seed_runs::SeedTrace& trace)
    : setup_(setup),
      a_(setup.sites[0], WithPrefix(0, trace)),
      b_(setup.sites[1], WithPrefix(1, trace)) {}

bool Sites::Prepare() {
  for (const Side side : kSides) {
    worlds_[side]->AfterEachPass([this, side](Node& node, replication::Shard& shard) {
      wan_.LookAt(side, node);
      if (wan_.HasBegun(side, node))
        book_.OnClock(side, SiteHostOf(*worlds_[side]->ProcessOn(node.id())).context().Now());
      watch_.LookAt(side, node, shard);
    });
  }
  if (!a_.Prepare() || !b_.Prepare()) return false;
  if (!a_.Order(FirstDefinitions(setup_, a_))) {
    timeline_.Violated("ChainIsDefined", "the catalog has refused the first definitions");
    return false;
  }
  if (setup_.backup_of)
    backup_ = std::make_unique<RunningBackup>(worlds_[*setup_.backup_of], &deposits_);
  StepForEver(&a_, &b_);
  StepForEver(&b_, &a_);
  return true;
}

seed_runs::SeedResult Sites::Result() {
  seed_runs::SeedResult result = broker_sim::ResultOf(a_);
  const seed_runs::SeedResult of_b = broker_sim::ResultOf(b_);
  if (!result.violation) result.violation = of_b.violation;
  result.hash = result.hash.value_or(0) ^ of_b.hash.value_or(0);
  result.tally.Add(of_b.tally);
  result.tally.Add("fault.site_link", wan_.faults(), "times");
  book_.AddTo(result.tally);
  deposits_.AddTo(result.tally);
  watch_.AddTo(result.tally);
  depots_.AddTo(result.tally);
  if (backup_ != nullptr) backup_->AddTo(result.tally);
  return result;
}

void Sites::StepForEver(World* world, World* other) {
  world->timeline().In(kStep, kStepLabel, [this, world, other] {
    StepForEver(world, other);
    if (std::exchange(is_stepping_, true)) return;
    other->timeline().Run(kStep);
    is_stepping_ = false;
    if (setup_.watches_cuts) watch_.CheckCut();
    depots_.Look(/*compares=*/setup_.watches_cuts);
    if (backup_ != nullptr) backup_->Step();
    const auto& violation = other->timeline().verdict().first();
    if (violation) world->timeline().Violated(violation->rule, violation->details);
  });
}

void Sites::Order(Side side, NextFn next) {
  const std::shared_ptr<BrokerProcess> process = worlds_[side]->AnyReady(rng_);
  if (process == nullptr) return;
  const Site& now = watch_.record(side);
  absl::StatusOr<Site> record = next(now);
  if (!record.ok()) return;
  record->version = now.version + 1;
  process->Submit(cluster::PutSite{*std::move(record)}, nullptr);
}

bool Sites::RunUntil(Time end, absl::FunctionRef<bool()> holds) {
  while (IsClean() && timeline_.now() < end) {
    if (holds()) return true;
    timeline_.Run(kLookEvery);
  }
  return false;
}

std::string Sites::WhyNotFollowing() {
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
      const std::string name = fmt::format("n{} of site {}", node->id().value(), kSideNames[side]);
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

}  // namespace warren::standby_sim
