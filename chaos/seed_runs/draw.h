// Random durations and choices.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/rng.h"
#include "chaos/seed_runs/time.h"

namespace warren::seed_runs {

// Both bounds are inclusive. Requires: low <= high.
inline Duration DrawBetween(base::Rng& rng, Duration low, Duration high) {
  return low +
         Duration(static_cast<int64_t>(rng.Below(static_cast<uint64_t>((high - low).count()) + 1)));
}

// Returns a duration between 0.5 and 1.5 times `mean`.
inline Duration DrawAround(base::Rng& rng, Duration mean) {
  return DrawBetween(rng, mean / 2, mean + mean / 2);
}

// Requires: `choices` is not empty.
template <typename T>
const T& DrawOneOf(base::Rng& rng, const std::vector<T>& choices) {
  return choices[rng.Below(choices.size())];
}

}  // namespace warren::seed_runs
