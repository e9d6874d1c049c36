#include "chaos/formation/simulation.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"

#include "chaos/formation/world.h"

namespace warren::formation_sim {
namespace {

// ---- Faults -------------------------------------------------------------------------------------

void Empty(Host& host) {
  host.Wipe();
  host.Start();
}

// Both lose their disks, and `host` reaches no other node.
void StrandWith(World& world, Host& host, Host& other) {
  for (const Host& each : world.hosts()) {
    world.SetCut(host.number(), each.number(), &each != &other);
  }
  Empty(host);
  Empty(other);
}

// The only disk that remains is that of a node that is down. All links work.
void LeaveOneDisk(World& world, Host& survivor) {
  survivor.Kill();
  for (Host& host : world.hosts()) {
    for (const Host& other : world.hosts()) world.SetCut(host.number(), other.number(), false);
    if (&host != &survivor && !host.cluster().empty()) Empty(host);
  }
}

void Forget(World& world, Host& host) {
  if (host.is_running() || host.cluster().empty()) return;
  for (const Host& by : world.hosts()) {
    if (by.is_running() && by.cluster() == host.cluster() &&
        world.catalogs().HasMajority(by.number())) {
      world.Note(host, "is forgotten");
      return world.catalogs().Remove(host.cluster(), host.id());
    }
  }
}

void Strike(World& world) {
  base::Rng& rng = world.rng();
  // The first node matters most.
  Host& host = world.host(rng.OneIn(4) ? 0 : rng.Below(world.setup().nodes));
  const size_t other = rng.Below(world.setup().nodes);
  const uint64_t kind = rng.Below(22);
  if (kind == 20) {
    Host& companion = world.host(other);
    StrandWith(world, host, companion);
    if (rng.OneIn(2))
      world.In(world.Draw(seed_runs::Seconds(1)), [&] { LeaveOneDisk(world, companion); });
  } else if (kind == 21) {
    LeaveOneDisk(world, world.host(other));
  } else if (kind < 5) {
    host.Start();
  } else if (kind < 7) {
    host.Kill();
  } else if (kind < 11) {
    host.Wipe();
    if (!rng.OneIn(4)) host.Start();
  } else if (kind < 12) {
    for (Host& each : world.hosts()) each.Kill();
  } else if (kind < 14) {
    for (Host& each : world.hosts()) each.Start();
  } else if (kind < 18) {
    world.SetCut(host.number(), other, rng.OneIn(2));
  } else if (kind < 19 || !world.setup().operator_creates) {
    Forget(world, host);
  } else {
    host.CreateWithoutMissing();
  }
}

// The operator mistakes one or two stranded nodes for a new installation.
void CreateApart(World& world) {
  Host& host = world.host(world.rng().Below(world.setup().nodes));
  StrandWith(world, host, world.host(world.rng().Below(world.setup().nodes)));
  world.timeline().Run(seed_runs::Seconds(5) * world.setup().slowness);
  host.CreateWithoutMissing();
  world.timeline().Run(seed_runs::Seconds(5) * world.setup().slowness);
}

void Rage(World& world) {
  const FormationSetup& setup = world.setup();
  for (Host& host : world.hosts()) {
    const auto delay = seed_runs::Milliseconds(world.rng().OneIn(3) ? 3000 : 100);
    world.In(world.Draw(delay), [&host] { host.Start(); });
  }
  for (uint64_t i = 0; i < setup.faults && world.timeline().verdict().IsClean(); ++i) {
    const auto limit = static_cast<uint64_t>(2 * setup.fault_interval.count());
    world.timeline().Run(seed_runs::Duration(static_cast<int64_t>(world.rng().Below(limit))));
    Strike(world);
  }
  world.timeline().Run(seed_runs::Seconds(5) * setup.slowness);
  if (setup.operator_creates) CreateApart(world);
}

// ---- The end ------------------------------------------------------------------------------------

std::map<std::string, size_t> CountDisks(World& world) {
  std::map<std::string, size_t> disks;
  for (const Host& host : world.hosts()) {
    if (!host.cluster().empty()) ++disks[host.cluster()];
  }
  return disks;
}

// Acts as the messages of the nodes tell an operator to.
void Operate(World& world) {
  Catalogs& catalogs = world.catalogs();
  const bool are_several = CountDisks(world).size() > 1;
  for (Host& host : world.hosts()) {
    if (host.cluster().empty()) continue;
    const bool is_member = catalogs.IsMember(host.cluster(), host.id());
    if (is_member && host.SaysRemoved())
      world.timeline().Violated("MembersAreNotRemoved", host.Describe());
    if (is_member && (are_several || !catalogs.HasMajority(host.number()))) {
      catalogs.RemoveLost(host.cluster());
    }
    // If no node of its cluster is left, no node can tell it.
    const bool is_orphan =
        std::none_of(world.hosts().begin(), world.hosts().end(), [&](const Host& other) {
          return other.cluster() == host.cluster() && catalogs.IsMember(host.cluster(), other.id());
        });
    if (host.SaysRemoved() || is_orphan || (!is_member && host.has_started())) Empty(host);
  }
}

void Await(World& world, const std::string& rule, const std::function<bool()>& holds) {
  // A lost answer may have doubled a time limit several times.
  const seed_runs::Time end =
      world.timeline().now() + seed_runs::Seconds(3600 + 60 * world.setup().slowness);
  while (world.timeline().verdict().IsClean()) {
    Operate(world);
    if (holds()) return;
    world.timeline().Run(seed_runs::Seconds(1) * world.setup().slowness);
    if (world.timeline().now() < end) continue;
    std::string nodes;
    for (const Host& host : world.hosts()) absl::StrAppend(&nodes, "\n  ", host.Describe());
    world.timeline().Violated(rule, absl::StrCat("the nodes do not get there:", nodes));
  }
}

bool AreMinoritiesSplitOff(World& world) {
  const std::map<std::string, size_t> disks = CountDisks(world);
  return std::all_of(world.hosts().begin(), world.hosts().end(), [&](const Host& host) {
    if (host.cluster().empty()) return true;
    const bool is_minority = 2 * disks.at(host.cluster()) <= world.setup().nodes;
    return host.IsSplitOff() == (is_minority && disks.size() > 1);
  });
}

// Empties all nodes outside the largest cluster at the same time.
void KeepLargestCluster(World& world) {
  const std::map<std::string, size_t> disks = CountDisks(world);
  const auto largest = std::max_element(
      disks.begin(), disks.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  for (Host& host : world.hosts()) {
    if (!host.cluster().empty() && host.cluster() != largest->first) Empty(host);
  }
}

bool AreAllMembers(World& world) {
  return CountDisks(world).size() == 1 &&
         std::all_of(world.hosts().begin(), world.hosts().end(), [&](const Host& host) {
           return host.has_started() && !host.IsSplitOff() &&
                  world.catalogs().IsMember(host.cluster(), host.id());
         });
}

void ExpectOneCluster(World& world) {
  world.Heal();
  for (Host& host : world.hosts()) host.Start();
  if (world.setup().source != SeedSource::kNoHint) {
    Await(world, "MinoritiesAreSplitOff", [&world] { return AreMinoritiesSplitOff(world); });
  }
  Await(world, "AllNodesAreMembers", [&world] {
    KeepLargestCluster(world);
    return AreAllMembers(world);
  });
}

}  // namespace

seed_runs::SeedResult Simulate(const FormationSetup& setup, const seed_runs::SeedTrace& trace) {
  World world(setup, trace);
  Rage(world);
  ExpectOneCluster(world);
  return {.violation = world.timeline().verdict().first(),
          .hash = world.timeline().hash(),
          .simulated = world.timeline().simulated(),
          .tally = world.tally()};
}

}  // namespace warren::formation_sim
