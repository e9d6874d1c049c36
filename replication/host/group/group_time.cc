// Group: its log time.
#include <algorithm>
#include <cstdint>
#include <optional>

#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

// A log that is ahead of the cluster's clock by less does not count as slow.
constexpr uint64_t kAheadMinUs = 100'000;

}  // namespace

raft::LogTime Group::Clock() const {
  if (base::IsPlanted<HostBug::kWallClockInLog>(bug_)) return WallTime();
  const base::MonotonicTime now = ports_->clock().Now();
  return lead_.clock().Read(now, ports_->ClusterTime());
}

std::optional<GroupHandle::Times> Group::ReadTimes() const {
  const std::optional<raft::LogTime> cluster = ports_->ClusterTime();
  if (!cluster) return std::nullopt;
  const raft::LogTime log = lead_.clock().Read(ports_->clock().Now(), cluster);
  return Times{
      .log = log,
      .wall = absl::UnixEpoch() + absl::Microseconds(cluster->value()) + ports_->ClockCorrection(),
      .is_slow = log > *cluster + kAheadMinUs};
}

raft::LogTime Group::WallTime() const {
  const int64_t now = absl::ToUnixMicros(ports_->clock().WallNow());
  return raft::LogTime(static_cast<uint64_t>(std::max<int64_t>(now, 1)));
}

}  // namespace warren::replication
