// Random events, durations and choices.
#pragma once

#include "base/rng.h"
#include "chaos/seed_runs/draw.h"
#include "chaos/sim/setup.h"

namespace warren::sim {

using seed_runs::DrawAround;
using seed_runs::DrawBetween;
using seed_runs::DrawOneOf;

inline bool Happens(base::Rng& rng, Chance chance) { return rng.Chance(chance, kAlways); }

}  // namespace warren::sim
