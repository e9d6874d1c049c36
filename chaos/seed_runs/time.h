// Virtual time.
#pragma once

#include <chrono>
#include <cstdint>

namespace warren::seed_runs {

// Time advances only from one event in the event queue to the next. It is an integer number of
// microseconds, so that a run has the same result on every machine.
struct VirtualClock {};  // Makes these times a separate type from those of real clocks.

using Duration = std::chrono::duration<int64_t, std::micro>;
using Time = std::chrono::time_point<VirtualClock, Duration>;  // Counted from the start of the run.

constexpr Duration Microseconds(int64_t n) { return Duration(n); }
constexpr Duration Milliseconds(int64_t n) { return Duration(n * 1000); }
constexpr Duration Seconds(int64_t n) { return Duration(n * 1'000'000); }

}  // namespace warren::seed_runs
