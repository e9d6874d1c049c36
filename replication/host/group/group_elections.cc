// Group: when a member stands for election, and the time of its entries.
#include <algorithm>
#include <cstdint>
#include <optional>

#include "raft/quorum.h"
#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

bool HasAmnesiac(const raft::Core& leader) {
  return std::ranges::any_of(leader.GetStatus().peers, [](const raft::PeerStatus& peer) {
    return peer.progress.amnesiac && !peer.progress.learner;
  });
}

// Returns whether the leader's entries lack a majority, possibly because amnesiacs do not count.
// One that is still catching up may be cured afterwards. Under load this is often true for a
// moment, so each commit restarts the time.
bool IsBlockedByAmnesiacs(const raft::Core& leader, const raft::NodeSet& reached) {
  if (leader.commit() == leader.last().index) return false;
  raft::NodeSet useful;
  for (const auto& [node, progress] : leader.GetStatus().peers) {
    // A node may be reached although its replica has failed.
    const bool can_help =
        progress.amnesiac ? progress.match < leader.commit() : progress.match > leader.commit();
    if (can_help && reached.Contains(node)) useful.Insert(node);
  }
  const auto counts = [&useful](NodeId node) { return std::optional<bool>(useful.Contains(node)); };
  const raft::Membership& members = leader.membership();
  return HasAmnesiac(leader) &&
         raft::JointCountVotes(members.voters, members.outgoing, counts) != raft::VoteResult::kWon;
}

}  // namespace

void Group::TickElections(base::MonotonicTime now) {
  const raft::Role before = core_->role().role;
  const uint32_t ticks = base::IsPlanted<HostBug::kFixedElectionTimeout>(bug_)
                             ? 1
                             : elections_.TicksPerCoreTick(before, ports_->connectivity(), now);
  // A replica whose disk hangs must not campaign.
  if (elections_.CountTick(ticks, now) && (before == raft::Role::kLeader || !IsHung())) {
    Step(raft::Tick{});
    if (before != core_->role().role && before != raft::Role::kLeader) elections_.OnTimeout();
  }
  const bool leads = core_->role().role == raft::Role::kLeader;
  if (elections_.has_stepped_down() && lead_.serves() && !HasAmnesiac(*core_))
    elections_.ForgetStepDowns();
  const bool is_blocked = leads ? IsBlockedByAmnesiacs(*core_, ports_->reached())
                                : leader().IsNone() && core_->GetStatus().hard_state.amnesiac;
  if (!is_blocked) return elections_.EndBlock();
  if (!elections_.CountBlockedTick(core_->role().role, now)) return;
  if (!leads) return Log().Warning("group.cannot_vote");
  Log().Warning("group.cannot_commit");
  // Without a leader, the amnesiacs report the outage, and an operator can let them vote.
  elections_.ForgetQuorum();
  Step(raft::QuorumReachable{false});
  OnReach();
}

// A candidate with a shorter log cannot win. Start an election immediately instead of waiting until
// it fails.
void Group::CampaignIfAhead(const raft::Message& message) {
  const raft::EntryId last = core_->last();
  const bool ahead =
      last.term > message.log_term || (last.term == message.log_term && last.index > message.index);
  if (!ahead || !IsLeaderless() || core_->role().role != raft::Role::kFollower) return;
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
  elections_.BeginEagerCampaign();
  Step(raft::Campaign{});
}

void Group::SuspectLeader() {
  if (!IsRunning() || leader().IsNone() || leader() == self()) return;
  ports_->Touch(id_);
  const NodeId gone = leader();
  elections_.SuspectLeader();
  Step(raft::LeaderSuspected{});
  // The first member in line does not wait, since the others wait for it.
  for (const NodeId voter : core_->membership().AllVoters()) {
    if (voter == gone || voter == self() || !ports_->Trusts(voter) || Avoids(voter)) continue;
    if (ElectionTiming::IsBefore(id_, voter, self())) return;
  }
  if (!core_->membership().IsVoter(self())) return;
  elections_.BeginEagerCampaign();
  Step(raft::Campaign{});
}

void Group::RepeatEagerCampaign() {
  if (!elections_.CountEagerTick() || !IsLeaderless()) return;
  const raft::Role role = core_->role().role;
  if (role != raft::Role::kLeader && role != raft::Role::kCandidate) Step(raft::Campaign{});
}

// ---- The time of entries

raft::LogTime Group::Clock() const {
  if (base::IsPlanted<HostBug::kWallClockInLog>(bug_)) return WallTime();
  const base::MonotonicTime now = ports_->clock().Now();
  return lead_.clock().Read(now, ports_->ClusterTime());
}

std::optional<GroupHandle::Times> Group::ReadTimes() const {
  // A log that is ahead of the cluster's clock by less does not count as slow.
  constexpr uint64_t kAheadMinUs = 100'000;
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
