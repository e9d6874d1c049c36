#include "broker/standby/standby_lag.h"

#include <algorithm>
#include <utility>

namespace warren::broker {

void StandbyLag::FollowSite(const cluster::Site& site, base::MonotonicTime now) {
  const Seen seen{site.epoch, site.origin, site.role != cluster::SiteRole::kAlone};
  if (seen_ && *seen_ != seen) known_ = {};
  if (seen_ && (seen_->epoch != seen.epoch || !waits_for_standby_)) waits_since_ = now;
  seen_ = seen;
  waits_for_standby_ = site.WaitsForStandby();
  is_in_force_ = waits_for_standby_ && site.role == cluster::SiteRole::kActive;
}

void StandbyLag::AddCut(raft::LogTime time, std::span<const cluster::GroupId> incomplete) {
  if (std::exchange(known_.last_cut, time) == time) return;
  standby::Coverage coverage{.time = time};
  coverage.Exclude(incomplete);
  Merge(coverage);
}

void StandbyLag::Add(const standby::Coverage& coverage) {
  if (std::exchange(known_.last_coverage, coverage.time) != coverage.time) Merge(coverage);
}

void StandbyLag::Merge(const standby::Coverage& coverage) {
  if (known_.since == raft::LogTime()) known_.since = coverage.time;
  known_.coverage.Merge(coverage);
}

void StandbyLag::SetClock(raft::LogTime time, base::MonotonicTime now) {
  clock_ = time;
  clock_at_ = now;
}

std::optional<absl::Duration> StandbyLag::Of(cluster::GroupId queue,
                                             base::MonotonicTime now) const {
  const raft::LogTime time = known_.coverage.TimeOf(queue);
  if (time == raft::LogTime()) return std::nullopt;
  return (now - clock_at_) + absl::Microseconds(clock_ - std::min(time, clock_));
}

bool StandbyLag::IsTooLarge(const cluster::Queue& queue, base::MonotonicTime now) const {
  if (!is_in_force_ || queue.standby_lag_max == 0) return false;
  const absl::Duration limit = absl::Microseconds(queue.standby_lag_max);
  if (waits_since_ && now - *waits_since_ <= limit) return false;
  return Of(queue.group, now).value_or(absl::InfiniteDuration()) > limit;
}

}  // namespace warren::broker
