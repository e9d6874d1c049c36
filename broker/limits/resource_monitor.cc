#include "broker/limits/resource_monitor.h"

#include <utility>

namespace warren::broker {

void ResourceMonitor::Tick(base::MonotonicTime now) {
  // The log checks the disk more often. Publishers must not wait for the next interval.
  const bool is_news =
      platform_.log_is_short_of_space() != platform_.alarms->Get().resources.log_is_short_of_space;
  if (now >= next_check_ || is_news) CheckNow(now);
}

void ResourceMonitor::CheckNow(base::MonotonicTime now) {
  const AlarmConfig config = platform_.alarms->Limits(platform_.config);
  next_check_ = now + config.interval;
  absl::StatusOr<Resources> resources = platform_.read_resources();
  if (!resources.ok()) {
    platform_.logger.Warning("alarm.check_failed", {{"why", resources.status().ToString()}});
    return;
  }
  resources->log_is_short_of_space = platform_.log_is_short_of_space();
  resources->memory_used =
      memory_in_use_.Measure(resources->memory_used, LimitsOf(config, *resources).memory_used_max);
  const AlarmState::Seen seen{.alarms = AlarmsOf(config, *resources),
                              .resources = *resources,
                              .limits = LimitsOf(config, *resources)};
  platform_.want_disk_space(seen.alarms.disk);
  const Alarms before = platform_.alarms->Get().alarms;
  if (!platform_.alarms->Set(seen)) return;
  platform_.on_alarms(before, seen.alarms);
  Log(seen);
}

void ResourceMonitor::Log(const AlarmState::Seen& seen) const {
  if (!seen.alarms.any()) {
    platform_.logger.Info("alarm.off", {});
    return;
  }
  const LargestVhosts largest = platform_.find_largest_vhosts();
  platform_.logger.Warning("alarm.on", {{"why", seen.alarms.Reason()},
                                        {"memory_used", seen.resources.memory_used},
                                        {"memory_used_max", seen.limits.memory_used_max},
                                        {"disk_free", seen.resources.disk_free},
                                        {"disk_free_min", seen.limits.disk_free_min},
                                        {"vhosts_by_memory", largest.by_memory},
                                        {"vhosts_by_stored_bytes", largest.by_stored_bytes}});
}

}  // namespace warren::broker
