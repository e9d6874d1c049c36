// Alarms for memory and disk space.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace warren::broker {

struct AlarmConfig {
  // The memory alarm stops publishers while the process uses more memory than this limit. If set,
  // memory_absolute is the limit in bytes, and 0 stops publishers immediately. Otherwise, the limit
  // is the fraction memory_relative of the available memory, and 0 disables the alarm.
  double memory_relative = 0.6;
  std::optional<uint64_t> memory_absolute;
  std::optional<uint64_t> memory_available;  // Overrides the memory of the machine or container.
  // The disk alarm stops publishers while less than this is free on the data disk: an absolute
  // number of bytes, or a fraction of the available memory.
  uint64_t disk_free_absolute = 50'000'000;
  std::optional<double> disk_free_relative;
  absl::Duration interval = absl::Milliseconds(2500);
};

struct Resources {
  uint64_t memory_used = 0;  // The resident size of the process, as ReadResources() returns it.
  uint64_t memory_available = 0;  // The total memory, used or not.
  uint64_t disk_free = 0;
  // The log has reached its own limit for free space, or could not reserve space.
  bool log_is_short_of_space = false;
};
// Returns the resources of this process and of the file system that contains `directory`.
absl::StatusOr<Resources> ReadResources(const std::string& directory);

struct Alarms {
  bool memory = false;
  bool disk = false;
  bool any() const { return memory || disk; }
  // For connection.blocked, for example "low on memory & disk"; empty if there is no alarm.
  std::string Reason() const;
  friend bool operator==(const Alarms&, const Alarms&) = default;
};

struct AlarmLimits {
  uint64_t memory_used_max = 0;  // UINT64_MAX: no limit.
  uint64_t disk_free_min = 0;
};
AlarmLimits LimitsOf(const AlarmConfig& config, const Resources& resources);
// Returns max-definition-bytes for vhosts without that limit: 40 % of the memory limit, or of all
// memory if that is less. At least 64 MiB.
uint64_t DefaultDefinitionBytes(const AlarmConfig& config, const Resources& resources);
Alarms AlarmsOf(const AlarmConfig& config, const Resources& resources);

}  // namespace warren::broker
