#include "chaos/partitions/simulation.h"

#include <string>

#include "chaos/partitions/ending.h"
#include "chaos/partitions/nemesis.h"
#include "chaos/partitions/users.h"
#include "chaos/partitions/world.h"

namespace warren::partition_sim {

namespace {

// `rounds`: the number of healings that were started.
seed_runs::Tally TallyOf(const Stats& stats, uint64_t rounds) {
  seed_runs::Tally tally;
  for (size_t i = 0; i < kFaults; ++i) {
    tally.Add("fault." + std::string(kFaultNames[i]), stats.faults[i], "times");
  }
  tally.Add("strikes", stats.strikes, "times");
  tally.Add("healings", stats.healings, "times");
  tally.Add("given_up", rounds - stats.healings, "times");
  tally.Add("adopted", stats.adopted, "things");
  tally.Add("renamed", stats.renamed, "things");
  tally.Add("discarded", stats.discarded, "things");
  tally.Add("confirmed", stats.confirmed, "messages");
  tally.AddTimes("fence", stats.fence);
  tally.AddTimes("unfence", stats.unfence);
  tally.AddTimes("heal", stats.heal);
  return tally;
}

}  // namespace

seed_runs::SeedResult Simulate(const PartitionSetup& setup, const seed_runs::SeedTrace& trace) {
  World world(setup, trace);
  Users users(world);
  Nemesis nemesis(world);
  users.Start();
  ExpectWell(world, nemesis);
  for (uint64_t episode = 0; episode < setup.episodes && world.timeline.verdict().IsClean();
       ++episode) {
    nemesis.Rage(setup.trouble);
    ExpectWell(world, nemesis);
  }
  const uint64_t rounds = world.catalog.truth().healing().round().value();
  return {.violation = world.timeline.verdict().first(),
          .hash = world.timeline.hash(),
          .simulated = world.timeline.simulated(),
          .tally = TallyOf(world.timeline.stats(), rounds)};
}

}  // namespace warren::partition_sim
