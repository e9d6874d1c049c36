// FormationSetup: everything that a seed decides before a run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "chaos/seed_runs/time.h"
#include "cluster/formation/planted_bug.h"

namespace warren::formation_sim {

enum class SeedSource : uint8_t {
  kList,         // The same list on all nodes, or the pods of a stateful set with a size hint.
  kRotatedList,  // Each node's list begins with another node.
  kDns,          // With a size hint. A lookup may show only a part of the running nodes.
  kNoHint,       // The pods of a stateful set; their number is unknown.
};

struct FormationSetup {
  uint64_t seed = 0;
  size_t nodes = 3;
  SeedSource source = SeedSource::kList;
  int64_t slowness = 1;  // All delays are this many times longer, also after the faults.
  uint64_t faults = 0;
  seed_runs::Duration fault_interval{0};  // The mean.
  // During the faults, once in this many calls; 0 for never.
  uint64_t loses_one_in = 0;
  uint64_t delays_one_in = 0;
  uint64_t wipes_admitter_one_in = 0;  // A member loses its disk just after it has admitted a node.
  bool operator_creates = false;       // The operator runs create_cluster at random moments.
  cluster::FormationPlantedBug bug = cluster::FormationPlantedBug::kNone;

  bool AllowsSecondCluster() const { return operator_creates || source == SeedSource::kNoHint; }
};

FormationSetup DrawSetup(uint64_t seed);
std::string Describe(const FormationSetup& setup);

}  // namespace warren::formation_sim
