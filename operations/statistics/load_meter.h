// LoadMeter: measures how much CPU a node uses and gets, and how long its disk and confirms take.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "absl/time/time.h"

#include "base/clock.h"
#include "base/histogram.h"
#include "base/process/control_group.h"
#include "broker/broker.h"

namespace warren::operations {

inline constexpr absl::Duration kLoadPeriod = absl::Seconds(30);  // That reported figures cover.

// Unset fields cannot be measured on this machine, or at this time.
struct LoadCounters {
  base::MonotonicTime time;

  // Since the start of the process.
  absl::Duration cpu_time;
  std::optional<base::CpuThrottling> throttling;
  std::optional<absl::Duration> cpu_waiting;  // For a core; the mean of the event loops.
  uint64_t syncs = 0;
  absl::Duration sync_time;

  std::optional<double> cpu_limit;            // In cores.
  absl::Duration loop_delay;                  // Of a probe that was sent now, in the slowest loop.
  std::optional<absl::Duration> confirm_p99;  // Over kLoadPeriod.
};

// Returns the 99th percentile of the values that were recorded after `before` was copied; nullopt
// if there are none.
std::optional<uint64_t> P99Since(const base::Histogram& before, const base::Histogram& now);

// Thread safety: one thread at a time, and not a shard's.
class LoadMeter {
 public:
  // Borrows both.
  LoadMeter(broker::Broker* broker, const base::Clock* clock) : broker_(*broker), clock_(*clock) {}

  LoadCounters Measure();

 private:
  void ProbeLoops(LoadCounters* load);

  struct Confirms {
    base::MonotonicTime time;
    base::Histogram nanoseconds;
  };
  broker::Broker& broker_;
  const base::Clock& clock_;
  std::deque<Confirms> confirms_;  // Over kLoadPeriod, oldest first.
};

}  // namespace warren::operations
