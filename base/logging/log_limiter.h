#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

#include "base/clock.h"

namespace warren::base {

// Limits repeated events, so that a misbehaving client cannot fill the disk or hide other events.
// Each event name has its own token bucket: `burst` lines at once, then one per `interval`.
// Suppressed lines are counted, and the count is reported with the next line of this name or by
// TakeHeldBack().
//
// Memory: one entry per event name; names are literals in the program. Thread safety: all functions
// may be called on any thread.
class LogLimiter {
 public:
  LogLimiter(uint32_t burst, absl::Duration interval) : burst_(burst), interval_(interval) {}

  struct Verdict {
    bool passes = false;
    // Number of lines suppressed since the last one that passed; 0 unless this one passes.
    uint64_t held_back = 0;
  };
  // Requires: `event` outlives the limiter.
  Verdict Admit(std::string_view event, MonotonicTime now);

  struct HeldBack {
    std::string_view event;
    uint64_t count = 0;
  };
  // Returns and clears the counts that were not reported yet, sorted by name.
  std::vector<HeldBack> TakeHeldBack();

 private:
  struct Bucket {
    absl::Duration credit;  // One line costs `interval_`.
    MonotonicTime filled_at;
    uint64_t held_back = 0;
  };

  const uint32_t burst_;
  const absl::Duration interval_;
  std::mutex mutex_;
  std::map<std::string_view, Bucket> buckets_;  // Guarded by mutex_.
};

}  // namespace warren::base
