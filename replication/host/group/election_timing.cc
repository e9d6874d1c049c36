#include "replication/host/group/election_timing.h"

#include <algorithm>

#include "base/rng.h"

namespace warren::replication {
namespace {

// The election timeout grows by its usual length for each such part of a round trip. That makes it
// more than two round trips long.
constexpr absl::Duration kRoundTripPerTimeout = absl::Milliseconds(50);

// A transfer gets additional time for this number of commits, up to a limit: the group accepts no
// messages during a transfer.
constexpr int kCommitsPerTransfer = 3;
constexpr absl::Duration kTransferExtensionMax = absl::Seconds(5);

constexpr absl::Duration kBlockReportedAfter = absl::Seconds(10);
constexpr uint32_t kDoublingsMax = 6;

}  // namespace

bool ElectionTiming::IsBefore(GroupId group, NodeId one, NodeId other) {
  return base::Rng(group.value(), one.value()).Next() <
         base::Rng(group.value(), other.value()).Next();
}

// A leader must not be slower than its followers expect, so it uses only the factor that all nodes
// share.
uint32_t ElectionTiming::TicksPerCoreTick(raft::Role role, const Connectivity& network,
                                          base::MonotonicTime now) const {
  if (role == raft::Role::kLeader) return network.timeout_factor;
  const auto for_round_trip = static_cast<uint32_t>(1 + network.round_trip / kRoundTripPerTimeout);
  return std::max({network.timeout_factor, for_round_trip, back_off_.Factor(now)});
}

bool ElectionTiming::OnRole(const raft::RoleState& role, base::MonotonicTime now) {
  is_leader_suspected_ = false;
  // A transfer of the leadership has no pre-vote.
  if (role.role == raft::Role::kPreCandidate) has_lost_leader_ = has_known_leader_;
  if (role.role == raft::Role::kCandidate) back_off_.OnCandidacy(now);
  if (role.role != raft::Role::kLeader) transfer_until_ = {};
  if (role.leader.IsNone()) return false;
  eager_ticks_ = 0;
  back_off_.OnLeaderKnown();
  has_known_leader_ = true;
  return std::exchange(has_lost_leader_, false) && role.role == raft::Role::kLeader;
}

void ElectionTiming::OnTransfer(absl::Duration commit_time, base::MonotonicTime now) {
  transfer_until_ = now + std::min(commit_time * kCommitsPerTransfer, kTransferExtensionMax);
}

bool ElectionTiming::CountBlockedTick(raft::Role role, base::MonotonicTime now) {
  if (!block_) block_ = Block{.since = now};
  const bool leads = role == raft::Role::kLeader;
  if (now - block_->since < kBlockReportedAfter * (leads ? 1 << step_downs_ : 1)) return false;
  if (!leads) return !std::exchange(block_->is_reported, true);
  step_downs_ = std::min(step_downs_ + 1, kDoublingsMax);
  EndBlock();
  return true;
}

}  // namespace warren::replication
