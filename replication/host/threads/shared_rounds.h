// SharedRounds: decides whether the groups of a node wait for each other.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::replication {

// A round costs about the same however few entries it has. So if entries that may wait arrive more
// often than once per interval, each of them waits for the next multiple of its interval.
//
// A single client that uses many channels in turn looks like many clients, but sends nothing while
// it waits. So if no two entries have shared a round for a while, no entry waits for kPause.
//
// Thread safety: any thread.
class SharedRounds {
 public:
  static constexpr int kIntervalsPerPeriod = 50;  // The load is judged once in each period.
  static constexpr absl::Duration kPause = absl::Seconds(5);
  // A message that no client waits for is held for at most this time.
  static constexpr absl::Duration kRideMax = absl::Milliseconds(10);

  // See HostConfig::round_interval.
  explicit SharedRounds(absl::Duration interval) : interval_(interval) {}

  // Counts entries that may wait. Returns the time of their round, or nothing for at once.
  std::optional<base::MonotonicTime> Join(size_t members, base::MonotonicTime now);

  void OnFrameSent(base::MonotonicTime now);
  // Returns whether the node has sent a frame recently, so that another one is likely to follow.
  bool ExpectsFrame(base::MonotonicTime now) const;

 private:
  struct Period {
    base::MonotonicTime began;
    absl::Duration demand;  // The sum of the intervals of its entries.
    bool has_shared = false;
  };

  const absl::Duration interval_;
  std::atomic<int64_t> frame_expected_until_ns_ = 0;
  absl::Mutex mutex_;
  Period period_ ABSL_GUARDED_BY(mutex_);
  base::MonotonicTime last_round_ ABSL_GUARDED_BY(mutex_);
  base::MonotonicTime paused_until_ ABSL_GUARDED_BY(mutex_);
  bool waits_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace warren::replication
