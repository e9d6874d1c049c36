// ResourceMonitor: watches the memory and disk space of a node, and sets its alarms.
#pragma once

#include <functional>

#include "absl/status/statusor.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/limits/alarm_state.h"
#include "broker/limits/alarms.h"
#include "broker/limits/largest_vhosts.h"
#include "broker/limits/memory_in_use.h"

namespace warren::broker {

// Thread safety: one thread at a time.
class ResourceMonitor {
 public:
  struct Platform {
    AlarmState* alarms = nullptr;
    AlarmConfig config;  // Operators may change the limits: see AlarmState::Limits().
    std::function<absl::StatusOr<Resources>()> read_resources;
    std::function<bool()> log_is_short_of_space;
    // Tells the log whether it should free disk space early.
    std::function<void(bool)> want_disk_space;
    // The alarms have changed.
    std::function<void(const Alarms& before, const Alarms& now)> on_alarms;
    std::function<LargestVhosts()> find_largest_vhosts;
    base::Logger logger;
  };
  explicit ResourceMonitor(Platform platform) : platform_(std::move(platform)) {}

  // Measures the resources if the configured interval has passed, or if the log has begun or ceased
  // to be short of space. Call this about once a second.
  void Tick(base::MonotonicTime now);
  // Measures them immediately. Call this when the limits have changed.
  void CheckNow(base::MonotonicTime now);

 private:
  void Log(const AlarmState::Seen& seen) const;

  const Platform platform_;
  MemoryInUse memory_in_use_;
  base::MonotonicTime next_check_;
};

}  // namespace warren::broker
