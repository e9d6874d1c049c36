#include "chaos/partitions/setup.h"

#include "base/rng.h"
#include "fmt/format.h"
#include "fmt/ranges.h"

namespace warren::partition_sim {

using cluster::PartitionMode;

std::string NameOf(size_t node) { return std::string(1, static_cast<char>('a' + node)); }

PartitionSetup DrawSetup(uint64_t seed) {
  base::Rng rng(seed);
  PartitionSetup setup;
  setup.seed = seed;
  // The rules name times for the factor 1. LivenessModelTest checks leases with other factors.
  setup.liveness.timeout_factor_max = 1;
  setup.nodes = rng.Between(2, 7);
  // Modes with healing are more frequent, because they are the most complex.
  const std::array<PartitionMode, 6> modes = {
      PartitionMode::kPauseMinority, PartitionMode::kPauseIfAllDown, PartitionMode::kAutoheal,
      PartitionMode::kAutoheal,      PartitionMode::kAutoheal,       PartitionMode::kIgnore};
  setup.policy.mode = modes[rng.Below(modes.size())];
  const bool lists = setup.policy.mode == PartitionMode::kPauseIfAllDown;
  for (size_t node = 0; lists && node < setup.nodes; ++node) {
    if (node == 0 || rng.OneIn(3)) setup.policy.listed.push_back(NameOf(node));
  }
  setup.policy.recovers_by_itself = lists && rng.OneIn(2);
  setup.trouble = Milliseconds(static_cast<int64_t>(rng.Between(2000, 10'000)));
  setup.fault_every = Milliseconds(static_cast<int64_t>(rng.Between(300, 4000)));
  setup.strikes_max = rng.Below(3);
  return setup;
}

std::string Describe(const PartitionSetup& setup) {
  return fmt::format(
      "  {} nodes, {}{}{}\n  {} times {} ms of trouble, a fault every {} ms\n", setup.nodes,
      cluster::PartitionModeName(setup.policy.mode),
      setup.policy.listed.empty() ? "" : fmt::format(" ({})", fmt::join(setup.policy.listed, ", ")),
      setup.policy.Heals() ? ", healed" : "", setup.episodes, setup.trouble.count() / 1000,
      setup.fault_every.count() / 1000);
}

}  // namespace warren::partition_sim
