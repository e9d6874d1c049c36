// Waits for a condition that no thread announces.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

#include "base/clock.h"

namespace warren::base {

struct Polling {
  absl::Duration within = absl::InfiniteDuration();
  absl::Duration every = absl::Milliseconds(5);
};

// Calls is_done() at least once, and until it returns true or the time is over. Returns its last
// result. Blocks the calling thread, which must not be an event loop.
inline bool PollUntil(Polling polling, absl::FunctionRef<bool()> is_done,
                      const Clock& clock = SystemClock()) {
  const MonotonicTime began = clock.Now();
  while (!is_done()) {
    if (clock.Now() - began >= polling.within) return false;
    absl::SleepFor(polling.every);
  }
  return true;
}

}  // namespace warren::base
