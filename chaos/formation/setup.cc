#include "chaos/formation/setup.h"

#include <array>

#include "absl/strings/str_cat.h"

#include "base/rng.h"
#include "chaos/seed_runs/draw.h"

namespace warren::formation_sim {

FormationSetup DrawSetup(uint64_t seed) {
  using seed_runs::DrawOneOf;
  base::Rng rng(seed);
  FormationSetup setup;
  setup.seed = seed;
  setup.nodes = DrawOneOf<size_t>(rng, {2, 2, 3, 3, 3, 3, 4, 5, 5, 9});
  setup.source = DrawOneOf<SeedSource>(
      rng, {SeedSource::kList, SeedSource::kList, SeedSource::kList, SeedSource::kRotatedList,
            SeedSource::kDns, SeedSource::kDns, SeedSource::kNoHint});
  setup.slowness = DrawOneOf<int64_t>(rng, {1, 1, 1, 3, 10, 30, 100});
  setup.faults = DrawOneOf<uint64_t>(rng, {0, 10, 40, 120});
  setup.fault_interval =
      seed_runs::Milliseconds(DrawOneOf<int64_t>(rng, {100, 300, 1000})) * setup.slowness;
  setup.loses_one_in = DrawOneOf<uint64_t>(rng, {0, 0, 20, 5});
  setup.delays_one_in = DrawOneOf<uint64_t>(rng, {0, 10, 3});
  setup.operator_creates = rng.OneIn(5);
  setup.wipes_admitter_one_in = DrawOneOf<uint64_t>(rng, {0, 0, 2});
  return setup;
}

std::string Describe(const FormationSetup& setup) {
  constexpr std::array kSources = {"a list", "rotated lists", "DNS", "ordinals without a hint"};
  return absl::StrCat(
      setup.nodes, " nodes, seeds from ", kSources[static_cast<size_t>(setup.source)], ", ",
      setup.slowness, " times slower, ", setup.faults, " faults ", setup.fault_interval.count(),
      " us apart, one in ", setup.loses_one_in, " messages lost, one in ", setup.delays_one_in,
      " delayed, one in ", setup.wipes_admitter_one_in, " admitters wiped",
      setup.operator_creates ? ", the operator creates clusters" : "", "\n");
}

}  // namespace warren::formation_sim
