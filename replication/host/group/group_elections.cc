// Group: when a member stands for election.
#include <algorithm>
#include <cstdint>

#include "base/rng.h"
#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

// The first member in line repeats its election attempt at this interval. The others may have
// refused the first one because they noticed the failure of the leader a moment later.
constexpr uint32_t kEagerTicks = 10;
constexpr uint32_t kEagerInterval = 2;

// The election timeout grows by its usual length for each such part of a round trip. That makes it
// more than two round trips long.
constexpr absl::Duration kRoundTripPerTimeout = absl::Milliseconds(50);

// Determines the order in which the members of a group try to become leader after a failure. The
// order should differ between groups.
uint64_t TurnOf(GroupId group, NodeId node) {
  return base::Rng(group.value(), node.value()).Next();
}

}  // namespace

// The core counts its timeouts in ticks, so they grow when it gets fewer ticks. A leader must not
// be slower than its followers expect, so it uses only the factor that all nodes share.
uint32_t Group::TicksPerCoreTick(base::MonotonicTime now) const {
  if (base::IsPlanted<HostBug::kFixedElectionTimeout>(bug_)) return 1;
  const Connectivity& network = ports_->connectivity();
  if (core_->role().role == raft::Role::kLeader) return network.timeout_factor;
  const auto for_round_trip = static_cast<uint32_t>(1 + network.round_trip / kRoundTripPerTimeout);
  return std::max({network.timeout_factor, for_round_trip, back_off_.Factor(now)});
}

void Group::TickCore() {
  skipped_ticks_ = 0;
  const raft::Role before = core_->role().role;
  if (before != raft::Role::kLeader && IsHung()) return;  // It must not campaign.
  Step(raft::Tick{});
  if (before != core_->role().role && before != raft::Role::kLeader) back_off_.OnTimeout();
}

// A candidate with a shorter log cannot win. Start an election immediately instead of waiting until
// it fails.
void Group::CampaignIfAhead(const raft::Message& message) {
  const raft::EntryId last = core_->last();
  const bool ahead =
      last.term > message.log_term || (last.term == message.log_term && last.index > message.index);
  const bool leaderless = core_->leader().IsNone() || suspected_;
  if (!ahead || !leaderless || core_->role().role != raft::Role::kFollower) return;
  // Other members get the same message, and may split the votes again. Random timeouts end that.
  const bool has_lost = core_->GetStatus().hard_state.vote == self() && last.term < core_->term();
  if (!has_lost) Step(raft::Campaign{});
}

void Group::LeadIfAlone() {
  if (!IsRunning() || core_->role().role == raft::Role::kLeader) return;
  const raft::Membership& members = core_->membership();
  if (members.IsJoint() || members.voters != raft::NodeSet{self()}) return;
  ports_->Touch(id_);
  Step(raft::Campaign{});
}

void Group::StandForElection() {
  if (!IsRunning() || !leader().IsNone() || !core_->membership().IsVoter(self())) return;
  ports_->Touch(id_);
  eager_ticks_ = kEagerTicks;
  Step(raft::Campaign{});
}

void Group::SuspectLeader() {
  if (!IsRunning() || leader().IsNone() || leader() == self()) return;
  ports_->Touch(id_);
  const NodeId gone = leader();
  suspected_ = true;
  Step(raft::LeaderSuspected{});
  // The first member in line does not wait, since the others wait for it.
  for (const NodeId voter : core_->membership().AllVoters()) {
    if (voter == gone || voter == self() || !ports_->Trusts(voter) || Avoids(voter)) continue;
    if (TurnOf(id_, voter) < TurnOf(id_, self())) return;
  }
  if (!core_->membership().IsVoter(self())) return;
  eager_ticks_ = kEagerTicks;
  Step(raft::Campaign{});
}

void Group::RepeatEagerCampaign() {
  if (eager_ticks_ > 0 && --eager_ticks_ % kEagerInterval == 0) {
    const raft::Role role = core_->role().role;
    const bool leaderless = core_->leader().IsNone() || suspected_;
    if (leaderless && role != raft::Role::kLeader && role != raft::Role::kCandidate) {
      Step(raft::Campaign{});
    }
  }
}

}  // namespace warren::replication
