#include "broker/limits/alarms.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

#include "base/process/control_group.h"
#include "broker/limits/memory_in_use.h"

namespace warren::broker {
namespace {

uint64_t Part(double part, uint64_t of) {
  return static_cast<uint64_t>(std::max(part, 0.0) * static_cast<double>(of));
}

uint64_t MemoryThereIs() {
  const auto pages = static_cast<uint64_t>(std::max(sysconf(_SC_PHYS_PAGES), 0L));
  const auto page = static_cast<uint64_t>(std::max(sysconf(_SC_PAGESIZE), 0L));
  return std::min(pages * page, base::MemoryLimit().value_or(UINT64_MAX));
}

}  // namespace

absl::StatusOr<Resources> ReadResources(const std::string& directory) {
  Resources resources;
  resources.memory_used = ReadResidentBytes();
  if (resources.memory_used == 0) {
    return absl::UnavailableError("cannot read the memory size of the process");
  }
  resources.memory_available = MemoryThereIs();
  struct statvfs disk = {};
  if (statvfs(directory.c_str(), &disk) != 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot read the free disk space of ", directory, ": ", std::strerror(errno)));
  }
  resources.disk_free = uint64_t{disk.f_bavail} * uint64_t{disk.f_frsize};
  return resources;
}

std::string Alarms::Reason() const {
  if (memory && disk) return "low on memory & disk";
  if (memory) return "low on memory";
  return disk ? "low on disk" : "";
}

AlarmLimits LimitsOf(const AlarmConfig& config, const Resources& resources) {
  const uint64_t available = config.memory_available.value_or(resources.memory_available);
  AlarmLimits limits;
  const uint64_t part =
      config.memory_relative > 0 ? Part(config.memory_relative, available) : UINT64_MAX;
  limits.memory_used_max = config.memory_absolute.value_or(part);
  limits.disk_free_min = config.disk_free_relative ? Part(*config.disk_free_relative, available)
                                                   : config.disk_free_absolute;
  return limits;
}

uint64_t DefaultDefinitionBytes(const AlarmConfig& config, const Resources& resources) {
  const uint64_t limit = LimitsOf(config, resources).memory_used_max;
  const uint64_t available = config.memory_available.value_or(resources.memory_available);
  return std::max(std::min(limit, available) / 5 * 2, uint64_t{64} << 20);
}

Alarms AlarmsOf(const AlarmConfig& config, const Resources& resources) {
  const AlarmLimits limits = LimitsOf(config, resources);
  return {.memory = resources.memory_used > limits.memory_used_max,
          .disk = resources.log_is_short_of_space || resources.disk_free < limits.disk_free_min};
}

}  // namespace warren::broker
