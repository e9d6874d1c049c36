// Group: changes of the leader and of the members, and recovery by an operator.
#include <algorithm>
#include <utility>

#include "raft/quorum.h"
#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

constexpr absl::Duration kAmnesiaReportedAfter = absl::Seconds(10);

constexpr absl::Duration kWatchMembersEvery = absl::Seconds(1);

// A transfer gets additional time for this number of commits, up to a limit: the group accepts no
// messages during a transfer.
constexpr int kCommitsPerTransfer = 3;
constexpr absl::Duration kTransferExtensionMax = absl::Seconds(5);

// A learner that lacks at most this many entries may become a voter.
constexpr uint64_t kPromoteWithin = 64;

}  // namespace

raft::StepResult Group::TransferLeadership(NodeId to) {
  if (!IsRunning() || Avoids(to)) return {.outcome = raft::Outcome::kRefused, .first = {}};
  ports_->Touch(id_);
  const bool is_new = leading_ && core_->GetStatus().transferee.IsNone();
  const raft::StepResult result = Step(raft::TransferLeadership{to});
  if (is_new && result.outcome == raft::Outcome::kDone) {
    const absl::Duration commit = std::max(commit_time_, ports_->connectivity().round_trip);
    transfer_until_ =
        ports_->clock().Now() + std::min(commit * kCommitsPerTransfer, kTransferExtensionMax);
  }
  return result;
}

// A group in memory always has one member: other members could not rely on a log in memory.
raft::StepResult Group::ChangeMembers(const raft::ConfigChange& change) {
  const bool is_on_disk = durability_ == Durability::kOnDisk && move_ == Move::kNone;
  if (!IsRunning() || !is_on_disk || PreventsElections(change))
    return {.outcome = raft::Outcome::kRefused, .first = {}};
  // The entries of a copy have the times of their source, which may be much earlier.
  const raft::LogTime time = traits_.copy_of ? raft::LogTime() : Clock();
  const raft::StepResult result = Step(raft::ProposeConfigChange{.change = change, .clock = time});
  // Pump() repeats a refused promotion. Scheduling it after a refusal would never let it rest.
  if (core_->HasOutput()) ports_->Touch(id_);
  return result;
}

raft::StepResult Group::AddMember(NodeId node, size_t voters_max, size_t voters_min) {
  if (!IsRunning() || !leading_) return {.outcome = raft::Outcome::kNotLeader, .first = {}};
  voters_max_ = voters_max;
  if (voters_min < voters_min_) ports_->Touch(id_);
  voters_min_ = voters_min;
  if (core_->membership().IsVoter(node)) return {};
  raft::StepResult result;
  if (!core_->membership().IsLearner(node)) {
    result =
        ChangeMembers({.transition = raft::Transition::kAuto,
                       .changes = {{.type = raft::MemberChangeType::kAddLearner, .node = node}},
                       .context = {}});
  }
  if (result.outcome == raft::Outcome::kDone && to_promote_.Insert(node)) ports_->Touch(id_);
  return result;
}

raft::StepResult Group::RemoveMember(NodeId node) {
  if (!IsRunning() || !leading_) return {.outcome = raft::Outcome::kNotLeader, .first = {}};
  to_promote_.Erase(node);
  return ChangeMembers({.transition = raft::Transition::kAuto,
                        .changes = {{.type = raft::MemberChangeType::kRemove, .node = node}},
                        .context = {}});
}

// A learner that has nearly all entries will soon have the rest. If the learner was created by a
// message, it is amnesiac until it has heard from every voter, and is not promoted before that. An
// amnesiac voter cannot vote, so the group could be left without a majority while another member is
// unavailable.
void Group::MaybePromote() {
  if (to_promote_.empty()) return;
  if (!leading_) return to_promote_.Clear();
  const size_t voters = core_->membership().voters.size();
  if (voters >= voters_max_) return;
  raft::ConfigChange change{.transition = raft::Transition::kAuto, .changes = {}, .context = {}};
  for (const raft::PeerStatus& peer : core_->GetStatus().peers) {
    // A learner that has never answered may not exist, even if the log is short.
    const bool answers = peer.progress.match > raft::Index();
    const bool near = answers && peer.progress.match + kPromoteWithin >= core_->commit();
    const bool may_vote = near && !peer.progress.amnesiac;
    if (!peer.progress.learner || !may_vote || !to_promote_.Contains(peer.node)) continue;
    change.changes.push_back({.type = raft::MemberChangeType::kAddVoter, .node = peer.node});
    if (voters + change.changes.size() < voters_min_) continue;
    if (ChangeMembers(change).outcome != raft::Outcome::kDone) return;
    for (const auto& promoted : change.changes) to_promote_.Erase(promoted.node);
    return;  // One change at a time.
  }
}

// A voter that has never answered may have no replica, and an amnesiac does not vote. Both need a
// leader to recover. A suspected voter may never return. So a working voter is removed only if a
// majority of the others can vote now.
bool Group::PreventsElections(const raft::ConfigChange& change) const {
  if (core_->role().role != raft::Role::kLeader) return false;
  raft::NodeSet can_vote = {self()};
  for (const raft::PeerStatus& peer : core_->GetStatus().peers) {
    const bool has_replica = peer.progress.match > raft::Index() && !peer.progress.amnesiac;
    if (has_replica && ports_->Trusts(peer.node)) can_vote.Insert(peer.node);
    if (Avoids(peer.node)) can_vote.Erase(peer.node);
  }
  raft::NodeSet voters = core_->membership().voters;
  bool removes_working_voter = false;
  for (const auto& [type, node] : change.changes) {
    if (type == raft::MemberChangeType::kAddVoter) {
      voters.Insert(node);
    } else if (voters.Erase(node) && can_vote.Contains(node) && ports_->Trusts(node)) {
      removes_working_voter = true;
    }
  }
  const auto left = std::count_if(voters.begin(), voters.end(),
                                  [&can_vote](NodeId voter) { return can_vote.Contains(voter); });
  return removes_working_voter && !voters.empty() &&
         static_cast<size_t>(left) < raft::MajorityOf(voters.size());
}

void Group::WatchMembers(base::MonotonicTime now) {
  if (!leading_ || now < watch_members_at_) return;
  watch_members_at_ = now + kWatchMembersEvery;
  if (MustHandOver()) HandOver();
  AnnounceCommit();
  // Not the commit index: that stands still too if a majority is stalled.
  const raft::Index last = core_->last().index;
  for (const raft::PeerStatus& peer : core_->GetStatus().peers) {
    const raft::Index match = peer.progress.match;
    if (peer.node == self() || match >= last || !ports_->Trusts(peer.node)) {
      stall_watch_.Forget(peer.node);
    } else if (stall_watch_.OnBehind(now, peer.node, match)) {
      Log().Warning("group.member_behind",
                    {{"peer", peer.node.value()}, {"entries", last - match}});
    }
  }
}

// ---- Recovery by an operator

// Only a leader can end amnesia, and amnesiacs cannot elect one. An operator must end this
// deadlock, so it is reported.
void Group::WatchAmnesia() {
  if (!leader().IsNone() || !core_->GetStatus().hard_state.amnesiac) {
    return leaderless_amnesia_.reset();
  }
  const base::MonotonicTime now = ports_->clock().Now();
  if (!leaderless_amnesia_) leaderless_amnesia_ = LeaderlessAmnesia{.since = now};
  if (now - leaderless_amnesia_->since < kAmnesiaReportedAfter) return;
  if (!std::exchange(leaderless_amnesia_->is_reported, true)) Log().Warning("group.cannot_vote");
}

bool Group::ResumeVoting() {
  if (!IsRunning() || !leaderless_amnesia_ || !leaderless_amnesia_->is_reported) return false;
  leaderless_amnesia_.reset();
  ports_->Touch(id_);
  if (Step(raft::EndAmnesia{}).outcome != raft::Outcome::kDone) return false;
  Log().Warning("group.resumes_voting");
  return true;
}

raft::StepResult Group::GoOnAlone() {
  if (!IsRunning()) return {.outcome = raft::Outcome::kRefused, .first = {}};
  ports_->Touch(id_);
  return Step(raft::GoOnAlone{.clock = Clock()});
}

}  // namespace warren::replication
