// Group: changes of the leader and of the members, and recovery by an operator.
#include <algorithm>
#include <utility>

#include "raft/quorum.h"
#include "replication/host/group/group.h"

namespace warren::replication {

raft::StepResult Group::TransferLeadership(NodeId to) {
  if (!IsRunning() || Avoids(to)) return {.outcome = raft::Outcome::kRefused, .first = {}};
  ports_->Touch(id_);
  const bool is_new = lead_.serves() && core_->GetStatus().transferee.IsNone();
  const raft::StepResult result = Step(raft::TransferLeadership{to});
  if (is_new && result.outcome == raft::Outcome::kDone) {
    elections_.OnTransfer(std::max(commit_time(), ports_->connectivity().round_trip),
                          ports_->clock().Now());
  }
  return result;
}

// A group in memory always has one member: other members could not rely on a log in memory.
raft::StepResult Group::ChangeMembers(const raft::ConfigChange& change) {
  if (!IsRunning() || storage_ != Storage::kOnDisk || PreventsElections(change))
    return {.outcome = raft::Outcome::kRefused, .first = {}};
  const raft::StepResult result =
      Step(raft::ProposeConfigChange{.change = change, .clock = TimeOfOwnEntries()});
  // Pump() repeats a refused promotion. Scheduling it after a refusal would never let it rest.
  if (core_->HasOutput()) ports_->Touch(id_);
  return result;
}

raft::StepResult Group::AddMember(NodeId node, size_t voters_max, size_t voters_min) {
  if (!IsRunning() || !lead_.serves()) return {.outcome = raft::Outcome::kNotLeader, .first = {}};
  if (promotions_.SetLimits(voters_min, voters_max)) ports_->Touch(id_);
  if (core_->membership().IsVoter(node)) return {};
  raft::StepResult result;
  if (!core_->membership().IsLearner(node)) {
    result =
        ChangeMembers({.transition = raft::Transition::kAuto,
                       .changes = {{.type = raft::MemberChangeType::kAddLearner, .node = node}},
                       .context = {}});
  }
  if (result.outcome == raft::Outcome::kDone && promotions_.learners().Insert(node))
    ports_->Touch(id_);
  return result;
}

raft::StepResult Group::RemoveMember(NodeId node) {
  if (!IsRunning() || !lead_.serves()) return {.outcome = raft::Outcome::kNotLeader, .first = {}};
  promotions_.learners().Erase(node);
  return ChangeMembers({.transition = raft::Transition::kAuto,
                        .changes = {{.type = raft::MemberChangeType::kRemove, .node = node}},
                        .context = {}});
}

// One change at a time.
void Group::MaybePromote() {
  if (promotions_.learners().empty()) return;
  if (!lead_.serves()) return promotions_.learners().Clear();
  const auto change = promotions_.Next(core_->GetStatus(), core_->commit());
  if (!change || ChangeMembers(*change).outcome != raft::Outcome::kDone) return;
  for (const auto& promoted : change->changes) promotions_.learners().Erase(promoted.node);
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
  if (!lead_.serves() || !stall_watch_.TakeTurn(now)) return;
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

bool Group::EndAmnesia() {
  if (!IsRunning()) return false;
  elections_.EndBlock();
  ports_->Touch(id_);
  if (Step(raft::EndAmnesia{}).outcome != raft::Outcome::kDone) return false;
  Log().Warning("group.resumes_voting");
  return true;
}

raft::StepResult Group::GoOnAlone() {
  if (!IsRunning()) return {.outcome = raft::Outcome::kRefused, .first = {}};
  ports_->Touch(id_);
  raft::NodeSet survivors;
  for (const NodeId node : OthersWithEntries()) {
    if (ports_->Trusts(node)) survivors.Insert(node);
  }
  const raft::StepResult result = Step(raft::GoOnAlone{.clock = TimeOfOwnEntries()});
  if (result.outcome == raft::Outcome::kDone)
    repair_.SetSurvivors(std::move(survivors), ports_->clock().Now());
  return result;
}

void Group::FetchOnlyFrom(const raft::NodeSet& nodes, raft::Index applied) {
  // Another member may wait for an entry that is damaged here, and no leader will give it up.
  if (repair_.fetcher() == nullptr && IsComplete() && protocol() >= kProtocolDamageCounts &&
      CanSalvage()) {
    auto found = ports_->log().Describe(id_);
    if (!found.ok()) return;
    base::IntervalSet damaged;
    for (const base::IntervalSet::Run& run : found->missing.Runs()) {
      for (raft::Index at(run.first); at.value() <= run.last; at = at + 1) {
        if (at > applied_.index() || machine_->IsLive(at)) damaged.Insert(at.value());
      }
    }
    if (!damaged.empty()) StartFetching(std::move(damaged));
  }
  if (repair_.fetcher() == nullptr) return;
  repair_.fetcher()->RelyOnlyOn(nodes, applied);
  ports_->Touch(id_);
}

}  // namespace warren::replication
