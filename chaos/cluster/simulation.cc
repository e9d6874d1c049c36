#include "chaos/cluster/simulation.h"

#include <string>

#include "chaos/cluster/ending.h"
#include "chaos/cluster/world.h"

namespace warren::cluster_sim {
namespace {

seed_runs::Tally TallyOf(Timeline& timeline) {
  const Stats& stats = timeline.stats();
  seed_runs::Tally tally;
  for (size_t i = 0; i < kFaults; ++i) {
    tally.Add("fault." + std::string(kFaultNames[i]), stats.faults[i], "times");
  }
  tally.Add("events", timeline.events(), "events");
  timeline.node_stats().AddTo(tally);
  tally.Add("entries", stats.entries_applied, "entries");
  tally.Add("leaders", stats.leaders, "terms");
  tally.Add("changes", stats.changes, "memberships");
  tally.Add("sessions", stats.sessions, "sessions");
  tally.Add("requests", stats.requests, "requests");
  tally.Add("published", stats.published, "messages");
  tally.Add("confirmed", stats.confirmed, "messages");
  tally.Add("unknown", stats.unknown, "messages");
  tally.Add("delivered", stats.delivered, "deliveries");
  tally.Add("redelivered", stats.redelivered, "deliveries");
  tally.Add("settled", stats.settled, "messages");
  return tally;
}

}  // namespace

seed_runs::SeedResult Simulate(const ClusterSetup& setup, const seed_runs::SeedTrace& trace) {
  World world(setup, trace);
  Timeline& timeline = world.timeline();
  Ending ending(&world);
  ending.Prepare();
  world.placement().Start();
  world.workload().Start();
  world.requester().Start();
  world.nemesis().Start();
  timeline.Run(setup.chaos);
  world.nemesis().Stop();
  world.requester().Stop();
  if (timeline.verdict().IsClean()) {
    world.CalmDown();
    ending.Run();
  }
  return {.violation = timeline.verdict().first(),
          .hash = timeline.hash(),
          .simulated = timeline.simulated(),
          .tally = TallyOf(timeline)};
}

}  // namespace warren::cluster_sim
