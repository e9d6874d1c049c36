// Run: the setup, time, random numbers and counts that all parts of a simulated run share.
#pragma once

#include <string_view>
#include <utility>

#include "base/rng.h"
#include "chaos/cuts/setup.h"
#include "chaos/seed_runs/draw.h"
#include "chaos/seed_runs/tally.h"
#include "chaos/seed_runs/timeline.h"
#include "raft/types.h"

namespace warren::cut_sim {

using seed_runs::Milliseconds;
using seed_runs::Seconds;

struct Run {
  using Action = seed_runs::Timeline::Action;

  void In(Duration delay, Action action) { timeline.In(delay, 0, std::move(action)); }
  Duration UpTo(Duration most) { return seed_runs::DrawBetween(rng, Duration(1), most); }
  // Mostly up to `usual`, and sometimes far longer.
  Duration Delay(Duration usual) { return UpTo(has_faults && rng.OneIn(20) ? 30 * usual : usual); }
  void Within(Duration usual, Action action) { In(Delay(usual), std::move(action)); }
  // Repeats the action at random times until the faults end; never if `mean` is 0.
  void Repeat(Duration mean, Action action) {
    if (mean == Duration(0)) return;
    In(UpTo(2 * mean), [this, mean, action = std::move(action)]() mutable {
      if (!has_faults) return;
      action();
      Repeat(mean, std::move(action));
    });
  }
  void Count(std::string_view name) { tally.Add(name, 1, "times"); }
  raft::LogTime Now() const {
    return raft::LogTime(1 + static_cast<uint64_t>(timeline.simulated().count()));
  }

  const CutSetup setup;
  seed_runs::Timeline timeline;
  base::Rng rng{setup.seed, 1};
  seed_runs::Tally tally{};
  bool has_faults = true;
};

}  // namespace warren::cut_sim
