#include "chaos/standby/setup.h"

#include <algorithm>

#include "base/rng.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

using broker_sim::Procedure;
using seed_runs::DrawBetween;
using seed_runs::DrawOneOf;

constexpr auto kPlainProcedures = static_cast<uint64_t>(Procedure::kRecoverQueues);
constexpr uint64_t kStream = 0x53'5441'4E44'4259;  // Differs from that of a cluster's setup.

broker_sim::BrokerSetup DrawSite(base::Rng& rng, bool may_lose) {
  broker_sim::BrokerSetup site = broker_sim::DrawSetup(rng.Next());
  if (rng.OneIn(6)) {
    site.nodes = 1;
    site.move_every = Duration(0);
  }
  if (may_lose || site.nodes == 1) {
    site.partitions = {};
    site.partitions.mode = cluster::PartitionMode::kPauseMinority;
  }
  const auto first_loss = static_cast<size_t>(node_sim::FaultKind::kBitFlip);
  if (!may_lose) std::fill(site.every.begin() + first_loss, site.every.end(), Duration(0));
  // If both sites always had all their faults, there would be few cuts.
  const int64_t calmness = DrawOneOf<int64_t>(rng, {0, 1, 2, 4});
  for (Duration& every : site.every) every *= calmness;
  site.broker.recent_entries_bytes = DrawOneOf<size_t>(rng, {4000, 40'000, 1'000'000, 1'000'000});
  if (rng.OneIn(2)) {
    site.broker.flows.round_timeout = absl::Milliseconds(rng.Between(500, 4000));
    site.broker.flows.grace = site.broker.flows.round_timeout / 2;
  }
  return site;
}

// New machines would not have the clocks of the old ones, and a damaged node would be a second
// loss.
void PrepareForLosses(StandbySetup& setup) {
  const auto has = [&setup](Procedure procedure) {
    return std::ranges::count(setup.losses, procedure, &Loss::procedure) > 0;
  };
  for (broker_sim::BrokerSetup& site : setup.sites) {
    const auto first = static_cast<size_t>(node_sim::FaultKind::kClockAll);
    std::fill(site.every.begin() + first, site.every.end(), Duration(0));
    if (has(Procedure::kRecoverQueues) && site.nodes > 1) site.nodes = 5;
    if (has(Procedure::kHealPartition) && site.nodes > 1 && !site.DefinesAlone())
      site.partitions.mode = cluster::PartitionMode::kAutoheal;
  }
}

// Replaces a plain loss with a procedure that needs a preparation, or with an unlucky sequence.
void DrawComplication(base::Rng& rng, Loss& loss) {
  const auto draw_rewind = [&rng] {
    return DrawOneOf<Procedure>(rng, {Procedure::kEmptyDisk, Procedure::kRecoverMajority,
                                      Procedure::kRestoreNode, Procedure::kRestoreCluster});
  };
  const auto link = rng.OneIn(2) ? Loss::Link::kWorks : Loss::Link::kSevered;
  switch (rng.Below(5)) {
    case 0:
      loss.procedure = Procedure::kRecoverQueues;
      break;
    case 1:
      loss.procedure = Procedure::kLostNodesReturn;
      loss.link = Loss::Link::kWorks;
      break;
    case 2:
      loss.procedure = Procedure::kRestoreOldRole;
      loss.switchovers = rng.OneIn(2) ? 1 : 2;
      if (loss.is_at_standby) loss.link = link;
      break;
    case 3:
      loss = {.after = loss.after, .procedure = draw_rewind(), .link = link, .next = draw_rewind()};
      break;
    default:
      loss = {.after = loss.after,
              .procedure = draw_rewind(),
              .link = Loss::Link::kSevered,
              .deletes_depot = true};
  }
}

void DrawLosses(base::Rng& rng, StandbySetup& setup) {
  for (int count = rng.OneIn(3) ? 2 : 1; count > 0; --count) {
    setup.losses.push_back({.after = DrawBetween(rng, Duration(0), Seconds(3)),
                            .procedure = static_cast<Procedure>(rng.Below(kPlainProcedures)),
                            .is_at_standby = rng.OneIn(3),
                            .link = static_cast<Loss::Link>(rng.Below(3))});
  }
  setup.discards = rng.OneIn(8);
}

void KeepPlain(StandbySetup& setup) {
  for (Loss& loss : setup.losses) {
    if (loss.is_at_standby) loss.link = std::min(loss.link, Loss::Link::kSevered);
  }
}

void DrawComplications(base::Rng& rng, StandbySetup& setup) {
  for (Loss& loss : setup.losses) {
    if (rng.OneIn(2)) DrawComplication(rng, loss);
  }
  if (setup.sites[0].nodes > 1 && rng.OneIn(12)) {
    setup.losses[0] = {
        .procedure = rng.OneIn(2) ? Procedure::kEmptyDisk : Procedure::kRecoverMajority,
        .link = Loss::Link::kSevered,
        .is_early = true};
    setup.backlog = Seconds(8);
  }
  if (rng.OneIn(2)) setup.backup_of = rng.OneIn(3) ? 1 : 0;
}

// Each of these bugs shows only after one kind of event, which few seeds select.
void AimAtLosses(standby::PlantedBug bug, StandbySetup& setup) {
  using standby::PlantedBug;
  setup.promotions.clear();
  setup.discards = false;
  setup.chaos = Seconds(4);
  // An old site confirms only locally.
  const bool in_both =
      bug == PlantedBug::kPositionTrustedByTerm || bug == PlantedBug::kLostCopyDeleted;
  setup.depots = {{"classic", in_both}, {"quorum", in_both}, {"stream", in_both}};
  if (bug == PlantedBug::kPositionTrustedByTerm) {
    setup.losses = {{.procedure = Procedure::kRestoreCluster}};
  } else if (bug == PlantedBug::kLostCopyDeleted) {
    setup.losses = {{.after = Seconds(3), .procedure = Procedure::kEmptyDisk},
                    {.procedure = Procedure::kRecoverMajority}};
  } else if (bug == PlantedBug::kRejoinComparesIndexes) {
    setup.losses = {{.procedure = Procedure::kRestoreCluster, .link = Loss::Link::kFailover}};
  } else {
    setup.promotions = {{.after = Seconds(1), .is_forced = true, .is_false_alarm = true}};
    setup.chaos = Seconds(10);
  }
  PrepareForLosses(setup);
}

int64_t InMs(Duration duration) { return duration.count() / 1000; }

std::string DescribeLosses(const StandbySetup& setup) {
  constexpr std::array<const char*, 3> kLinks = {"", " without a link", " with a failover"};
  std::string text = "depots:";
  for (const Depot& depot : setup.depots)
    text += fmt::format(" {}{}", depot.type, depot.confirms_in_both ? " (both)" : "");
  for (const Loss& loss : setup.losses) {
    text += fmt::format("\nloss after {} ms: {} at the {}{}", InMs(loss.after),
                        NameOf(loss.procedure), loss.is_at_standby ? "standby" : "active site",
                        kLinks[static_cast<size_t>(loss.link)]);
    if (loss.procedure == Procedure::kRestoreOldRole)
      text += fmt::format(", {} switchovers back", loss.switchovers);
    if (loss.next) text += fmt::format(", then {}", NameOf(*loss.next));
    if (loss.deletes_depot) text += ", then a depot is deleted";
    if (loss.is_early) text += ", during the first copy";
  }
  if (setup.backup_of) text += fmt::format(", a backup of site {}", kSideNames[*setup.backup_of]);
  return text + (setup.discards ? ", old copies are discarded\n" : "\n");
}

}  // namespace

void StandbySetup::Plant(standby::PlantedBug bug) {
  for (broker_sim::BrokerSetup& site : sites) site.broker.flows.planted_bug = bug;
  if (bug == standby::PlantedBug::kNone) return;
  losses.clear();
  backup_of.reset();
  if (bug >= standby::kFirstBugAboutLosses) return AimAtLosses(bug, *this);
  if (bug != standby::PlantedBug::kLimitsKept) return;
  // It shows only in a failover with full queues, which few seeds select.
  max_length = 3;
  work_time = Milliseconds(200);
  confirms_in_both = false;
  promotions.assign(3, {.after = Seconds(1), .is_forced = true});
  for (broker_sim::BrokerSetup& site : sites) site.act_every = Milliseconds(20);
}

StandbySetup DrawSetup(uint64_t seed, Losses losses) {
  base::Rng rng(seed, kStream);
  StandbySetup setup;
  const bool may_lose = rng.OneIn(2);
  for (broker_sim::BrokerSetup& site : setup.sites) site = DrawSite(rng, may_lose);
  setup.wan = {.delay = Milliseconds(DrawOneOf<int64_t>(rng, {2, 25, 150})),
               .bytes_per_second = DrawOneOf<uint64_t>(rng, {50'000, 200'000, 10'000'000}),
               .fault_every = Milliseconds(DrawOneOf<int64_t>(rng, {0, 1500, 5000})),
               .refused_one_in = DrawOneOf<uint64_t>(rng, {0, 3})};
  setup.chain = {"quorum-0", setup.MayLose() ? "quorum-1" : "classic-0", "quorum-2", "results"};
  setup.confirms_in_both = rng.OneIn(3);
  setup.has_delays = rng.OneIn(3);
  if (rng.OneIn(3)) setup.max_length = 3;
  setup.work_time = Milliseconds(DrawOneOf<int64_t>(rng, {1, 20, 200}));
  setup.change_every = DrawBetween(rng, Milliseconds(200), Seconds(3));
  setup.backlog = DrawBetween(rng, Duration(0), Seconds(2));
  setup.chaos = DrawBetween(rng, Seconds(10), Seconds(25));
  for (uint64_t count = rng.Between(1, 3); count > 0; --count) {
    setup.promotions.push_back(
        {.after = DrawBetween(rng, Seconds(1), Seconds(8)), .is_forced = rng.OneIn(2)});
  }
  setup.ends_with_switchover = rng.OneIn(3);
  for (Promotion& each : setup.promotions) each.is_false_alarm = each.is_forced && rng.OneIn(3);
  for (broker_sim::BrokerSetup& site : setup.sites) {
    if (rng.OneIn(6)) site.shards = DrawOneOf<replication::ShardNo>(rng, {3, 8, 21, 64});
  }
  for (Depot& depot : setup.depots) depot.confirms_in_both = !rng.OneIn(3);
  if (setup.MayLose()) {
    setup.depots.erase(setup.depots.begin());
  } else {
    DrawLosses(rng, setup);
    losses == Losses::kPlain ? KeepPlain(setup) : DrawComplications(rng, setup);
    PrepareForLosses(setup);
  }
  setup.has_mqtt = setup.sites[0].has_mqtt;
  return setup;
}

std::string Describe(const StandbySetup& setup) {
  std::string text;
  for (const Side side : kSides) {
    const broker::BrokerConfig& broker = setup.sites[side].broker;
    text +=
        fmt::format("site {}: {} recent bytes, round timeout {}\n{}", kSideNames[side],
                    broker.recent_entries_bytes, absl::FormatDuration(broker.flows.round_timeout),
                    broker_sim::Describe(setup.sites[side]));
  }
  text += DescribeLosses(setup);
  text += fmt::format(
      "link: {} ms, {} bytes/s, a fault every {} ms\nwork: {} ms, through {}{}{}{}\n"
      "for {} ms:",
      InMs(setup.wan.delay), setup.wan.bytes_per_second, InMs(setup.wan.fault_every),
      InMs(setup.work_time), setup.chain[1], setup.confirms_in_both ? ", confirms in both" : "",
      setup.has_delays ? ", delays" : "", setup.max_length ? ", a length limit" : "",
      InMs(setup.chaos));
  for (const Promotion& each : setup.promotions) {
    const char* const kind = each.is_forced ? "failover" : "switchover";
    text += fmt::format(" {} after {} ms,", each.is_false_alarm ? "false alarm" : kind,
                        InMs(each.after));
  }
  return text + (setup.ends_with_switchover ? " a switchover at the end\n" : " no more\n");
}

}  // namespace warren::standby_sim
