#include "cluster/partitions/guard.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "cluster/partitions/reach.h"

namespace warren::cluster {
namespace {

constexpr absl::Duration kPlantedDelay = absl::Milliseconds(700);

}  // namespace

PartitionGuard::PartitionGuard(PartitionPolicy policy, NodeId self, Incarnation life,
                               PartitionPlantedBug bug)
    : policy_(std::move(policy)), self_(self), bug_(bug), healing_(self, life, bug) {
  WARREN_CHECK(policy_.Faults().empty());
}

std::vector<Order> PartitionGuard::Observe(Observation seen) {
  FollowLease(seen);
  if (!IsFenced(service_state_)) connections_ = seen.connections;
  seen.connections = connections_;
  std::vector<Order> orders;
  FollowCatalog(seen, &orders);
  const ServiceState service_state = Decide(seen);
  // A node that has just started may briefly lose its lease, while other nodes start to count it.
  // It has reached a majority so recently that it need not disconnect its first clients.
  const bool may_wait =
      service_state == ServiceState::kStarting && (held_lease_ || provisional_at_ != kNever);
  if (service_state != service_state_ || (!has_ordered_ && !may_wait)) {
    orders.emplace_back(ChangeServiceState{service_state});
    has_ordered_ = true;
  }
  service_state_ = service_state;
  outage_.Observe(seen.now, service_state, Reach(seen.matrix, self_).Side(seen.members));
  // Before the catalog has caught up, it shows an earlier phase of the merge. New definitions would
  // be handed over in a round that has already ended, and lost.
  seen.holds_lease = has_majority_;
  healing_.Observe(seen, outage_, policy_.Heals(), &orders);
  return orders;
}

MonotonicTime PartitionGuard::NextDeadline() const {
  return std::min({healing_.NextDeadline(), provisional_at_, catch_up_again_});
}

void PartitionGuard::FollowLease(const Observation& seen) {
  was_started_ |= seen.is_started;
  // The time before the node could serve clients does not count as time without a majority.
  if (held_lease_ || !was_started_) alone_since_ = seen.now;
  // An answer to a request from an earlier lease says nothing about later changes.
  if (held_lease_ && !seen.holds_lease) catch_up_ = catch_up_ + 1;
  held_lease_ = seen.holds_lease;
  const bool is_current = seen.caught_up == catch_up_ ||
                          (base::IsPlanted<PartitionPlantedBug::kOldAnswerAccepted>(bug_) &&
                           seen.caught_up != CatchUpNumber());
  has_majority_ = seen.holds_lease && (has_majority_ || (is_current && was_started_));
  had_majority_ |= has_majority_;
  provisional_at_ = alone_since_ + policy_.provisional_after;
  if (held_lease_ || provisional_at_ <= seen.now) provisional_at_ = kNever;
}

void PartitionGuard::FollowCatalog(const Observation& seen, std::vector<Order>* orders) {
  if (!seen.holds_lease || seen.caught_up == catch_up_) {
    catch_up_again_ = kNever;
    catch_up_interval_.Reset();
  } else if (catch_up_again_ == kNever || catch_up_again_ <= seen.now) {
    catch_up_again_ = seen.now + absl::FromChrono(catch_up_interval_.limit());
    catch_up_interval_.OnTimeout();
    orders->emplace_back(CatchUp{catch_up_});
  }
}

ServiceState PartitionGuard::Decide(const Observation& seen) const {
  if (!was_started_) return ServiceState::kStarting;
  if (healing_.MustStopServing(seen)) return ServiceState::kHealing;
  const bool may_start =
      had_majority_ || base::IsPlanted<PartitionPlantedBug::kStartsUnfenced>(bug_);
  if (policy_.Pauses() && !may_start) return ServiceState::kStarting;
  if (policy_.mode == PartitionMode::kPauseIfAllDown && !ReachesListed(seen)) {
    return ServiceState::kNoListedNode;
  }
  if (base::IsPlanted<PartitionPlantedBug::kPartialFences>(bug_) &&
      Reach(seen.matrix, self_).Side(seen.members).size() < seen.members.size()) {
    return ServiceState::kMinority;
  }
  return has_majority_ ? ServiceState::kServing : StateWithoutMajority(seen);
}

ServiceState PartitionGuard::StateWithoutMajority(const Observation& seen) const {
  if (policy_.mode == PartitionMode::kPauseMinority) {
    const bool is_late = base::IsPlanted<PartitionPlantedBug::kFencedLate>(bug_) && had_majority_ &&
                         seen.now - alone_since_ < kPlantedDelay;
    const bool is_early =
        base::IsPlanted<PartitionPlantedBug::kStartsUnfenced>(bug_) && !had_majority_;
    return is_late ? service_state_ : is_early ? ServiceState::kServing : ServiceState::kMinority;
  }
  // Keep the current state until the delay has passed or the catalog is up to date.
  const bool may_define = !seen.holds_lease && provisional_at_ == kNever;
  if (may_define || (seen.holds_lease && service_state_ == ServiceState::kProvisional)) {
    return seen.seal.has_value() ? ServiceState::kReduced : ServiceState::kProvisional;
  }
  return service_state_ == ServiceState::kStarting ? ServiceState::kStarting
                                                   : ServiceState::kReduced;
}

bool PartitionGuard::ReachesListed(const Observation& seen) const {
  const Reach reach(seen.matrix, self_);
  bool is_any_member = false;
  for (const Member& member : seen.members) {
    const auto& listed = policy_.listed;
    if (std::find(listed.begin(), listed.end(), member.name) == listed.end()) continue;
    if (reach.ReachesIndirectly(member.node)) return true;
    is_any_member = true;
  }
  return !is_any_member;
}

}  // namespace warren::cluster
