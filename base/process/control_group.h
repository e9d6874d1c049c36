// Functions that read the limits of the process's control groups: those of a container or service,
// and their parents.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace warren::base {

// The locations of the kernel's files.
struct ControlGroups {
  std::string membership = "/proc/self/cgroup";
  std::string root = "/sys/fs/cgroup";
};

// Returns the lowest memory limit in bytes; nullopt if there is none.
std::optional<uint64_t> MemoryLimit(const ControlGroups& groups = {});

// Returns the lowest CPU limit as a number of cores, such as 1.5; nullopt if there is none.
std::optional<double> CpuLimit(const ControlGroups& groups = {});

// Counts since the start of a control group with a CPU limit.
struct CpuThrottling {
  uint64_t periods = 0;    // In which the group has run. A period is usually 100 ms.
  uint64_t throttled = 0;  // Those in which it has reached the limit.
};
// Returns the counts of the group with the lowest CPU limit; nullopt if there is none.
std::optional<CpuThrottling> ReadCpuThrottling(const ControlGroups& groups = {});

}  // namespace warren::base
