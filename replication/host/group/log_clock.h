// LogClock: the time that a leader writes into log entries.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/monotonic_time.h"
#include "raft/types.h"

namespace warren::replication {

// Log time never decreases, and expiry, delays and consumer timeouts depend on it. If the log is
// ahead of the cluster's clock, because an earlier leader's clock was wrong, log time must neither
// stop nor jump. It continues a tenth slower than real time until the cluster's clock has caught
// up:
//
//   log time                 ......·····  a tenth slower
//            ......·····''''      ____/
//            |          ____----''         the cluster's clock
//            Start()
//
// Thread safety: a plain value.
class LogClock {
 public:
  // Call when the member becomes leader. `last` is the time of the last entry.
  void Start(raft::LogTime last, base::MonotonicTime now) {
    time_ = last;
    at_ = now;
  }

  // `cluster` is the time of the cluster's clock, or nullopt while that is unknown.
  raft::LogTime Read(base::MonotonicTime now, std::optional<raft::LogTime> cluster) const {
    const auto passed =
        static_cast<uint64_t>(std::max<int64_t>(absl::ToInt64Microseconds(now - at_), 0));
    const raft::LogTime slowly = time_ + (passed - passed / 10);
    return std::max(slowly, cluster.value_or(raft::LogTime()));
  }

  // Like Read(), for an entry that will be appended: later entries get no earlier time.
  raft::LogTime Stamp(base::MonotonicTime now, std::optional<raft::LogTime> cluster) {
    const raft::LogTime time = Read(now, cluster);
    // Not in the slow phase: rounding would lose fractions of microseconds each time.
    if (time == cluster) Start(time, now);
    return time;
  }

 private:
  raft::LogTime time_;
  base::MonotonicTime at_;
};

}  // namespace warren::replication
