#include "base/process/control_group.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_split.h"

namespace warren::base {
namespace {

// Returns the number at the beginning of a file; nullopt if the file does not exist or contains
// "max".
template <typename Number>
std::optional<Number> NumberIn(const std::filesystem::path& path) {
  std::ifstream file(path);
  Number number = 0;
  if (!(file >> number)) return std::nullopt;
  return number;
}

enum class Version : uint8_t { kOne, kTwo };

// Calls look(folder, version) for each control group of the process with this controller, and for
// its parents.
void ForEachGroup(const ControlGroups& groups, absl::string_view controller,
                  absl::FunctionRef<void(const std::filesystem::path&, Version)> look) {
  std::ifstream lines(groups.membership);
  // "0::/system.slice/warren.service", or of version 1 "7:cpu,cpuacct:/system.slice/...".
  for (std::string line; std::getline(lines, line);) {
    const std::vector<std::string> parts = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (parts.size() != 3) continue;
    const Version version = parts[1].empty() ? Version::kTwo : Version::kOne;
    const std::vector<absl::string_view> controllers = absl::StrSplit(parts[1], ',');
    const bool is_meant =
        version == Version::kTwo ||
        std::find(controllers.begin(), controllers.end(), controller) != controllers.end();
    if (!is_meant) continue;
    const std::filesystem::path mounted = std::filesystem::path(groups.root) / parts[1];
    // Within a container, its own group is mounted as the root, independent of the line.
    std::filesystem::path group = std::filesystem::path(parts[2]).relative_path();
    while (true) {
      look(mounted / group, version);
      if (group.empty()) break;
      group = group.parent_path();
    }
  }
}

// Of version 2: "150000 100000", microseconds of CPU time in each period; "max 100000": no limit.
std::optional<double> CpuLimitOf(const std::filesystem::path& group, Version version) {
  std::optional<double> quota;
  std::optional<double> period;
  if (version == Version::kTwo) {
    std::ifstream file(group / "cpu.max");
    double first = 0;
    double second = 0;
    if (file >> first >> second) {
      quota = first;
      period = second;
    }
  } else {
    quota = NumberIn<double>(group / "cpu.cfs_quota_us");  // -1: no limit.
    period = NumberIn<double>(group / "cpu.cfs_period_us");
  }
  if (!quota || !period || *quota <= 0 || *period <= 0) return std::nullopt;
  return *quota / *period;
}

}  // namespace

std::optional<uint64_t> MemoryLimit(const ControlGroups& groups) {
  std::optional<uint64_t> lowest;
  ForEachGroup(groups, "memory", [&](const std::filesystem::path& group, Version version) {
    const char* const file = version == Version::kTwo ? "memory.max" : "memory.limit_in_bytes";
    const auto limit = NumberIn<uint64_t>(group / file);
    if (limit && *limit > 0) lowest = std::min(lowest.value_or(UINT64_MAX), *limit);
  });
  return lowest;
}

std::optional<double> CpuLimit(const ControlGroups& groups) {
  std::optional<double> lowest;
  ForEachGroup(groups, "cpu", [&](const std::filesystem::path& group, Version version) {
    const std::optional<double> limit = CpuLimitOf(group, version);
    if (limit) lowest = std::min(lowest.value_or(*limit), *limit);
  });
  return lowest;
}

std::optional<CpuThrottling> ReadCpuThrottling(const ControlGroups& groups) {
  std::optional<double> lowest;
  std::filesystem::path file;
  ForEachGroup(groups, "cpu", [&](const std::filesystem::path& group, Version version) {
    const std::optional<double> limit = CpuLimitOf(group, version);
    if (!limit || (lowest && *lowest <= *limit)) return;
    lowest = limit;
    file = group / "cpu.stat";
  });
  std::ifstream lines(file);
  std::optional<CpuThrottling> counts;
  std::string name;
  for (uint64_t value = 0; lines >> name >> value;) {
    if (name == "nr_periods") counts = {.periods = value};
    if (name == "nr_throttled" && counts) counts->throttled = value;
  }
  return counts;
}

}  // namespace warren::base
