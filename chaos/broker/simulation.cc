#include "chaos/broker/simulation.h"

#include <algorithm>
#include <memory>

#include "chaos/broker/amqp10_user.h"
#include "chaos/broker/ending.h"
#include "chaos/broker/mirror_operator.h"
#include "chaos/broker/purger.h"
#include "chaos/broker/world.h"
#include "fmt/format.h"
#include "replication/protocol/versions.h"

namespace warren::broker_sim {
namespace {

constexpr uint64_t kPurgers = 2;

// Returns the number of definitions that nodes created alone and that were merged.
uint64_t CountMerged(const World& world) {
  const auto process = world.ProcessOn(world.nodes().front()->id());
  if (process == nullptr) return 0;
  uint64_t merged = 0;
  const std::shared_ptr<const cluster::Healing> healing = process->core().catalog().healing();
  for (const cluster::HealingRecord& record : healing->history()) merged += record.fates.size();
  return merged;
}

// Waits until the queues count their messages.
bool AwaitBalances(World& world) {
  const auto has_raised = [&world](const auto& node) {
    bool is_raised = world.CatalogOf(*node).settings().protocol >= replication::kProtocolBalances;
    const auto check = [&is_raised](const replication::Group& group) {
      is_raised = is_raised && group.protocol() >= replication::kProtocolBalances;
    };
    for (ShardNo shard = 0; shard < node->shards(); ++shard) node->shard(shard).ForEachGroup(check);
    return is_raised;
  };
  return world.Await("TheProtocolIsRaised",
                     [&] { return std::ranges::all_of(world.nodes(), has_raised); });
}

}  // namespace

seed_runs::SeedResult Simulate(const BrokerSetup& setup, const seed_runs::SeedTrace& trace) {
  World world(setup, trace);
  node_sim::Timeline& timeline = world.timeline();
  MirrorOperator mirrors(&world);
  seed_runs::Tally amqp10;
  if (world.Prepare() && AwaitBalances(world) && (!setup.has_mirrors || mirrors.Start())) {
    world.StartUsers();
    // Without a majority, a node can have another queue of the same name.
    for (uint64_t i = 0; i < kPurgers && !setup.DefinesAlone(); ++i) {
      world.Add(std::make_unique<Purger>(&world, world.users().size()));
    }
    for (const char* const queue : {"quorum-0", "classic-0", kSmallQueue}) {
      if (setup.has_amqp10)
        world.Add(std::make_unique<Amqp10User>(&world, world.users().size(), queue, &amqp10));
    }
    timeline.Run(Seconds(1));
    world.StartFaults();
    timeline.Run(setup.chaos);
    mirrors.StopChanging();
    if (timeline.verdict().IsClean()) Ending(&world).Run();
    if (setup.has_mirrors && timeline.verdict().IsClean()) mirrors.CheckLossOfANode();
    if (setup.has_mirrors && timeline.verdict().IsClean()) Ending(&world).Run();
    if (timeline.verdict().IsClean()) Ending(&world).CheckBalances();
  }
  seed_runs::SeedResult result = ResultOf(world);
  result.tally.Add(amqp10);
  result.tally.Add("mirror_policy_changes", mirrors.policy_changes(), "commands");
  result.tally.Add("type_changes", mirrors.type_changes(), "commands");
  return result;
}

seed_runs::SeedResult ResultOf(World& world) {
  const BrokerSetup& setup = world.setup();
  node_sim::Timeline& timeline = world.timeline();
  seed_runs::SeedResult result;
  result.violation = timeline.verdict().first();
  result.hash = timeline.hash();
  result.simulated = timeline.simulated();
  for (size_t i = 0; i < node_sim::kFaults; ++i) {
    result.tally.Add(fmt::format("fault.{}", node_sim::kFaultNames[i]), world.faults().counts()[i],
                     "times");
  }
  result.tally.Add("fault.clock_drift", setup.drift_ppm_max == 0 ? 0 : setup.nodes, "nodes");
  result.tally.Add("events", timeline.events(), "events");
  timeline.stats().AddTo(result.tally);
  result.tally.Add("merged", CountMerged(world), "definitions");
  result.tally.Add("published", world.ledger().published(), "messages");
  result.tally.Add("confirmed", world.ledger().confirmed(), "messages");
  return result;
}

}  // namespace warren::broker_sim
