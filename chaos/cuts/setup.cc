#include "chaos/cuts/setup.h"

#include <vector>

#include "absl/strings/str_cat.h"

#include "base/rng.h"
#include "chaos/seed_runs/draw.h"

namespace warren::cut_sim {

CutSetup DrawSetup(uint64_t seed) {
  using seed_runs::DrawOneOf;
  base::Rng rng(seed);
  const auto milliseconds = [&rng](const std::vector<int64_t>& choices) {
    return seed_runs::Milliseconds(DrawOneOf(rng, choices));
  };
  return {.seed = seed,
          .length = seed_runs::Seconds(10),
          .nodes = DrawOneOf<size_t>(rng, {3, 3, 5}),
          .recent_bytes = DrawOneOf<size_t>(rng, {1000, 5000, 50'000, 1'000'000}),
          .work_time = milliseconds({2, 10, 100}),
          .follower_lag = milliseconds({5, 30, 300}),
          .has_length_limit = rng.OneIn(3),
          .has_dead_letters = rng.OneIn(3),
          .detour_life = milliseconds({0, 50, 200, 1000}),
          .poll_interval = milliseconds({5, 50, 200}),
          .read_time = milliseconds({2, 2, 40}),
          .round_timeout = milliseconds({500, 3000, 30'000}),
          .link_delay = milliseconds({1, 25, 150}),
          .link_bytes_per_second = DrawOneOf<uint64_t>(rng, {30'000, 100'000, 10'000'000}),
          .piece_bytes = DrawOneOf<size_t>(rng, {300, 2000, 100'000}),
          .record_interval = milliseconds({1, 100, 1000}),
          .source_faults = milliseconds({0, 200, 1000}),
          .link_breaks = milliseconds({0, 500, 3000}),
          .standby_faults = milliseconds({0, 500, 3000})};
}

std::string Describe(const CutSetup& setup) {
  const auto ms = [](Duration duration) { return absl::StrCat(duration.count() / 1000, " ms"); };
  return absl::StrCat(
      setup.nodes, " nodes with ", setup.recent_bytes, " recent bytes; followers lag ",
      ms(setup.follower_lag), "; work takes ", ms(setup.work_time),
      setup.has_length_limit ? "; a length limit" : "",
      setup.has_dead_letters ? "; dead letters" : "", "; detours live ", ms(setup.detour_life),
      "\npolls every ", ms(setup.poll_interval), ", reads take ", ms(setup.read_time),
      ", round timeout ", ms(setup.round_timeout), ", pieces of ", setup.piece_bytes,
      " bytes, records every ", ms(setup.record_interval), "; link ", ms(setup.link_delay), " and ",
      setup.link_bytes_per_second, " bytes/s\nfaults: source every ", ms(setup.source_faults),
      ", link ", ms(setup.link_breaks), ", standby ", ms(setup.standby_faults), "\n");
}

}  // namespace warren::cut_sim
