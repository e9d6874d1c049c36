// SiteHost: how far the standby has single queues.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <variant>

#include "absl/container/flat_hash_set.h"

#include "broker/standby/host/site_host.h"

namespace warren::broker {

// A standby knows only its cuts.
void SiteHost::NoteCut() {
  const cluster::Site& site = context_.site();
  if (site.role != cluster::SiteRole::kStandby || !site.cut) return;
  context_.source->lag().AddCut(raft::LogTime(site.cut->time.value()), site.cut->incomplete);
}

void SiteHost::WatchNodes(std::span<const cluster::Change> changes) {
  const replication::Shard& shard = *context_.shard;
  const raft::LogTime now = context_.Now();
  for (const auto& [node, member] : context_.state().members()) {
    const bool is_there = node == shard.self() || shard.Trusts(node);
    context_.lost_nodes.Note(node, is_there, shard.Now());
    context_.rewinds.NoteNode(node, {is_there, shard.InterruptionsOf(node)}, now);
  }
  for (const cluster::Change& change : changes) {
    const auto* const put = std::get_if<cluster::GlobalParameterPut>(&change);
    if (std::holds_alternative<cluster::MemberGone>(change) ||
        (put != nullptr && put->parameter->name == cluster::kHistoryParameter))
      context_.rewinds.NoteAll(now);
  }
}

void SiteHost::WatchInclusion(const cluster::Queue& queue) {
  if (!queue.is_on_disk() && !queue.is_mirrored()) return;
  const bool is_being_restored = queue.copy_of && queue.copy_of->origin != context_.site().origin;
  if (is_being_restored || !queue.is_on_disk() ||
      queue.standby_mode == cluster::StandbyMode::kExcluded) {
    copied_since_[queue.group] = std::nullopt;
  } else if (const auto found = copied_since_.find(queue.group); found != copied_since_.end()) {
    if (!found->second) found->second = context_.Now();
  }
}

// A cut says nothing about a queue that was left out at its time.
void SiteHost::AddIncludedQueues(raft::LogTime cut, SiteStatus* status) const {
  absl::flat_hash_set<cluster::GroupId> named(status->incomplete.begin(), status->incomplete.end());
  for (const auto& [queue, since] : copied_since_) {
    if (since && *since >= cut && named.insert(queue).second) status->incomplete.push_back(queue);
  }
}

// Requires: the status has the cut with this time.
void SiteHost::AddIncompleteLags(raft::LogTime cut, SiteStatus* status) const {
  const StandbyLag& lags = context_.source->lag();
  const auto age_of = [&](raft::LogTime time) {
    const absl::Duration earlier =
        absl::Microseconds(cut.value()) - absl::Microseconds(time.value());
    return std::max(*status->lag + earlier, absl::ZeroDuration());
  };
  status->largest_lag = status->lag;
  for (const cluster::GroupId queue : status->incomplete) {
    const raft::LogTime time = lags.coverage().TimeOf(queue);
    if (time != raft::LogTime()) status->queue_lags[queue] = age_of(time);
    const raft::LogTime at_least = time != raft::LogTime() ? time : lags.known_since();
    if (at_least != raft::LogTime())
      status->largest_lag = std::max(*status->largest_lag, age_of(at_least));
  }
}

void SiteHost::AddBlockedQueues(SiteStatus* status) const {
  const StandbyLag& lags = context_.source->lag();
  if (!lags.is_in_force()) return;
  const base::MonotonicTime now = context_.shard->Now();
  for (const auto& [name, vhost] : context_.state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (queue->standby_lag_max == 0) continue;
      const absl::Duration limit = absl::Microseconds(queue->standby_lag_max);
      status->lag_max = std::min(limit, status->lag_max.value_or(limit));
      if (!lags.IsTooLarge(*queue, now)) continue;
      status->blocked.push_back(queue);
      const std::optional<absl::Duration> lag = lags.Of(queue->group, now);
      if (!lag) continue;
      status->queue_lags[queue->group] = *lag;
      status->largest_lag = std::max(*lag, status->largest_lag.value_or(*lag));
    }
  }
  status->blocks_publishers = !status->blocked.empty();
}

}  // namespace warren::broker
