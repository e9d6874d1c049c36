#include "broker/catalog/replicas/replica_reconciler.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "broker/catalog/catalog_host.h"
#include "cluster/partitions/reach.h"
#include "replication/protocol/versions.h"

namespace warren::broker {

using replication::Group;
using replication::GroupId;
using replication::NodeId;

namespace {

bool IsAmong(const std::vector<NodeId>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

raft::ConfigChange RemovalOf(const std::vector<NodeId>& nodes) {
  raft::ConfigChange change{.transition = raft::Transition::kAuto, .changes = {}, .context = {}};
  for (const NodeId node : nodes)
    change.changes.push_back({.type = raft::MemberChangeType::kRemove, .node = node});
  return change;
}

// A leader cannot remove a forgotten node while the other members need an entry that it repairs.
void EndFetchesFromForgotten(const replication::Shard& shard, Group& group) {
  raft::NodeSet remaining = group.Members();
  for (const NodeId node : group.Members()) {
    if (shard.IsRemoved(node)) remaining.Erase(node);
  }
  if (remaining.size() < group.Members().size() && group.IsComplete() && !group.View().whole)
    group.FetchOnlyFrom(remaining, raft::Index());
}

}  // namespace

// The group of a queue that is no longer mirrored may still have its former members.
std::shared_ptr<const cluster::Queue> ReplicaReconciler::FindReplicatedQueue(GroupId id) const {
  auto queue = id < cluster::kFirstQueueGroup ? nullptr : find_(id);
  const bool is_one = queue != nullptr && (queue->is_replicated() || queue->has_moved);
  return is_one ? std::move(queue) : nullptr;
}

void ReplicaReconciler::CountSteady() {
  shard_->ForEachNode([this](NodeId node, replication::NodeNews, replication::Incarnation) {
    const bool can_lead =
        shard_->Hears(node) && !shard_->IsStalled(node) && !IsDrained(node) && Advantage(node) >= 0;
    uint32_t& ticks = steady_[node];
    ticks = can_lead ? ticks + 1 : 0;
  });
}

// Only reachable nodes count, because the rows of others are outdated.
void ReplicaReconciler::CompareReach() {
  const replication::Matrix matrix = reach_();
  const cluster::Reach reach(matrix, shard_->self());
  breadths_.clear();
  bool is_narrow = false;
  for (const replication::MatrixRow& row : matrix) {
    if (!shard_->Hears(row.observer)) continue;
    breadths_[row.observer] = static_cast<int64_t>(reach.Breadth(row.observer));
  }
  for (const auto& [node, breadth] : breadths_) is_narrow = is_narrow || Advantage(node) > 0;
  narrow_ticks_ = is_narrow ? narrow_ticks_ + 1 : 0;
}

int64_t ReplicaReconciler::Advantage(NodeId node) const {
  const auto own = breadths_.find(shard_->self());
  const auto other = breadths_.find(node);
  return own == breadths_.end() || other == breadths_.end() ? 0 : other->second - own->second;
}

bool ReplicaReconciler::IsDrained(NodeId node) const { return IsAmong(drained_, node); }

void ReplicaReconciler::Tick() {
  CompareReach();
  CountSteady();
  if (IsDrained(shard_->self())) {
    HandOver();
  } else if (narrow_ticks_ >= kNarrowAfter) {
    TransferAll([this](NodeId node) { return Advantage(node) > 0; });
  }
  AddThoseInTurn();
  for (const GroupId id : std::exchange(due_, {})) {
    if (LookAt(id)) due_.insert(id);
  }
  GiveBack();
}

void ReplicaReconciler::AddThoseInTurn() {
  ++ticks_of_round_;
  if (in_turn_.empty()) {
    // A new leader must continue the changes of its predecessor.
    const bool is_idle = role_changes_ == shard_->role_changes();
    if (is_idle && ticks_of_round_ * kInTurnWhileIdleMax < shard_->groups()) return;
    role_changes_ = shard_->role_changes();
    ticks_of_round_ = 0;
    in_turn_.reserve(shard_->groups());
    shard_->ForEachGroup([this](const Group& group) { in_turn_.push_back(group.group()); });
    for (auto& [home, groups] : held_) {
      absl::erase_if(groups, [this, home](GroupId id) { return !IsHeldFor(home, id); });
    }
  }
  for (size_t count = 0; count < kInTurnMax && !in_turn_.empty(); ++count) {
    due_.insert(in_turn_.back());
    in_turn_.pop_back();
  }
}

// Returns true if the group needs a change and must be checked again.
bool ReplicaReconciler::LookAt(GroupId id) {
  Group* const group = shard_->Find(id);
  if (group == nullptr) return false;
  const auto queue = FindReplicatedQueue(id);
  if (queue == nullptr) return false;
  EndFetchesFromForgotten(*shard_, *group);
  if (!group->leads()) {
    if (IsAmong(queue->members, shard_->self())) return false;
    shard_->LeaveGroup(id, queue->members);
    return true;
  }
  if (queue->uses_disk && !group->MoveToDisk()) return true;
  if (Reconcile(*group, *queue)) return true;
  const NodeId home = queue->members.front();
  // A node that has just transferred the leadership does not want it back, since it is about to
  // stop.
  if (home != shard_->self() && held_[home].insert(id).second) steady_[home] = 0;
  return false;
}

// Returns false if the members are correct. Failed members are removed first. A new member can vote
// only after every voter has confirmed what it may have lost, and an unreachable voter could not do
// that.
bool ReplicaReconciler::Reconcile(Group& group, const cluster::Queue& queue) {
  const raft::Membership& now = group.core()->membership();
  if (now.IsJoint()) return true;
  std::vector<NodeId> superfluous;
  for (const NodeId node : group.Members()) {
    if (!IsAmong(queue.members, node)) superfluous.push_back(node);
  }
  const auto dead = std::find_if(superfluous.begin(), superfluous.end(), [this](NodeId node) {
    return node != shard_->self() && !shard_->Trusts(node);
  });
  if (dead != superfluous.end()) {
    group.RemoveMember(*dead);
    return true;
  }
  // Two voters would stop if either failed, so a single voter gets two more in one change. It
  // does not wait for a node that is down, because confirms would stay on one replica.
  const auto working = std::ranges::count_if(queue.members, [this](NodeId node) {
    return shard_->Trusts(node) && !shard_->IsStalled(node);
  });
  const bool skips_two = now.voters.size() == 1 && working >= 3 &&
                         shard_->protocol() >= replication::kProtocolMirroredQueues;
  bool has_learner = false;
  for (const NodeId node : queue.members) {
    if (now.IsVoter(node)) continue;
    const bool is_new = !now.IsLearner(node);
    group.AddMember(node, /*voters_max=*/SIZE_MAX, /*voters_min=*/skips_two ? 3 : 0);
    if (is_new) return true;
    has_learner = true;  // It may wait long for its promotion, so further members are added.
  }
  if (has_learner || superfluous.empty()) return has_learner;
  if (queue.members.size() == 1 && now.learners.empty()) {
    // One by one, the group would pass through two voters, and depend on a node that it leaves.
    group.ChangeMembers(RemovalOf(superfluous));
  } else {
    group.RemoveMember(superfluous.front());
  }
  return true;
}

bool ReplicaReconciler::IsHeldFor(NodeId home, GroupId id) const {
  const Group* const group = shard_->Find(id);
  const auto queue = FindReplicatedQueue(id);
  return group != nullptr && group->leads() && queue != nullptr && queue->members.front() == home;
}

void ReplicaReconciler::GiveBack() {
  size_t returned = 0;
  for (auto& [home, groups] : held_) {
    if (steady_[home] < kSteadyAfter) continue;
    for (auto each = groups.begin(); each != groups.end() && returned < kReturnedMax;) {
      if (IsHeldFor(home, *each)) {
        shard_->Find(*each)->TransferLeadership(home);
        ++returned;
        ++each;
      } else {
        each = groups.erase(each);
      }
    }
  }
}

size_t ReplicaReconciler::HandOver() {
  return TransferAll([](NodeId) { return true; });
}

// Transfers to the healthy member with the longest log for which `may_lead` returns true.
size_t ReplicaReconciler::TransferAll(absl::FunctionRef<bool(NodeId)> may_lead) {
  std::vector<GroupId> all;
  shard_->ForEachGroup([&all](const Group& group) {
    if (group.leads()) all.push_back(group.group());
  });
  size_t led = 0;
  for (const GroupId id : all) {
    Group& group = *shard_->Find(id);
    const raft::Status status = group.core()->GetStatus();
    if (!status.transferee.IsNone()) {  // A transfer is in progress.
      ++led;
      continue;
    }
    NodeId best;
    raft::Index match;
    for (const raft::PeerStatus& peer : status.peers) {
      const bool can_lead = peer.node != shard_->self() && !peer.progress.learner &&
                            !peer.progress.amnesiac && shard_->Hears(peer.node) &&
                            !IsDrained(peer.node) && !group.Avoids(peer.node) &&
                            may_lead(peer.node);
      if (!can_lead || peer.progress.match < match) continue;
      best = peer.node;
      match = peer.progress.match;
    }
    if (best.IsNone()) continue;
    ++led;
    group.TransferLeadership(best);
  }
  return led;
}

}  // namespace warren::broker
