#include "broker/catalog/replicas/mirror_reconciler.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/back_off.h"
#include "broker/ports/availability.h"
#include "cluster/catalog/mirroring.h"

namespace warren::broker {

using cluster::NodeId;

namespace {

// A queue that does not answer in time gets another turn in the next round, with twice the time.
constexpr absl::Duration kMirrorAskTimeout = absl::Seconds(30);
constexpr int kMirrorAskGrowthMax = 1024;

// No policy applies to a copy that was set aside, but it may have the only copy of its messages.
bool FollowsMirroring(const cluster::Queue& queue) {
  return !queue.traits().is_always_replicated && queue.is_movable() && !queue.set_aside;
}

}  // namespace

void MirrorReconciler::Tick(std::vector<cluster::Place> places, NodeIds lost) {
  places_ = std::move(places);
  lost_ = std::move(lost);
  if (next_.empty()) FindQueues();
  for (; !next_.empty() && turns_.size() < kChangingMax; next_.pop_back()) {
    turns_.try_emplace(next_.back());
  }
  std::vector<GroupId> due;
  for (const auto& [group, turn] : turns_) {
    if (!turn.is_busy) due.push_back(group);
  }
  for (const GroupId group : due) {
    Ask(group, replication::GetMembers{.voters_only = true}, &MirrorReconciler::OnVoters);
  }
}

// ---- The members that a queue should have

void MirrorReconciler::FindQueues() {
  for (const auto& [name, vhost] : state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (!FollowsMirroring(*queue)) continue;
      const bool differs = WithAdded(*queue, places_) != queue->members ||
                           WithoutSurplus(*queue, queue->members) != queue->members;
      if (differs && HasReachableMajority(*queue, *platform_.shard)) next_.push_back(queue->group);
    }
  }
  is_idle_ = next_.empty();
  if (!is_idle_) return;
  reported_.clear();
  timeouts_.clear();
}

// An operator's choice of members takes precedence over the nodes that the policy names.
cluster::MirrorGoal MirrorReconciler::GoalOf(const cluster::Queue& queue) const {
  cluster::MirrorGoal goal{.size = queue.target_group_size};
  if (queue.mirroring && queue.chosen_group_size == 0)
    goal.named = cluster::NamedNodes(*queue.mirroring, state());
  return goal;
}

// A new member can vote only after it has heard from all voters. So none is added while a member is
// down, unless that member is replaced.
MirrorReconciler::NodeIds MirrorReconciler::WithAdded(
    const cluster::Queue& queue, const std::vector<cluster::Place>& places) const {
  NodeIds kept = queue.members;
  std::erase_if(kept, [this](NodeId node) { return std::ranges::count(lost_, node) > 0; });
  if (kept.empty() || !AreReachable(kept)) return queue.members;
  NodeIds members = cluster::AddMirrors(kept, GoalOf(queue), places);
  return members == kept ? queue.members : members;
}

MirrorReconciler::NodeIds MirrorReconciler::WithoutSurplus(const cluster::Queue& queue,
                                                           const NodeIds& voters) const {
  // A placement that is executed after the removal of a node can name that node.
  NodeIds members = queue.members;
  std::erase_if(members, [this](NodeId node) { return !state().members().contains(node); });
  // An evacuation adds a member first, and must itself see that its node has left the group.
  const bool may_evacuate =
      queue.is_mirrored() && std::ranges::any_of(members, [this](NodeId node) {
        return state().members().at(node)->drained && platform_.shard->Trusts(node);
      });
  if (members.empty() || may_evacuate) return queue.members;
  NodeIds ready = voters;
  std::erase_if(ready, [this](NodeId node) { return !IsOpen(node); });
  if (ready.empty()) return queue.members;
  return cluster::DropMirrors(std::move(members), GoalOf(queue), ready);
}

bool MirrorReconciler::IsOpen(NodeId node) const {
  return std::ranges::find(places_, node, &cluster::Place::node) != places_.end();
}

bool MirrorReconciler::AreReachable(const NodeIds& members) const {
  return std::ranges::all_of(members,
                             [this](NodeId node) { return platform_.shard->Trusts(node); });
}

bool MirrorReconciler::HasRoom(NodeId node, uint64_t bytes) const {
  for (const auto& [group, turn] : turns_) {
    if (std::ranges::count(turn.receivers, node) > 0) bytes += turn.bytes;
  }
  const auto member = state().members().find(node);
  return member != state().members().end() && cluster::HasRoomFor(*member->second, bytes);
}

// ---- The turn of a queue

// `on_answer` gets the record that the queue has then. It must end the turn or continue it.
void MirrorReconciler::Ask(GroupId group, replication::Question question, AnswerFn on_answer) {
  const auto* const queue = state().FindQueue(group);
  if (queue == nullptr) return EndTurn(group);
  turns_.at(group).is_busy = true;
  const int factor = base::Doubled(1, timeouts_[group], kMirrorAskGrowthMax);
  platform_.shard->Ask(
      group, (*queue)->members, std::move(question),
      kMirrorAskTimeout * factor * platform_.shard->timeout_factor(),
      [this, group, on_answer](const replication::Reply& reply) {
        if (reply.code == absl::StatusCode::kDeadlineExceeded) ++timeouts_[group];
        const auto* const now = state().FindQueue(group);
        if (now == nullptr || !FollowsMirroring(**now) || !platform_.catalog->leads())
          return EndTurn(group);
        turns_.at(group).is_busy = false;
        const auto record = *now;
        (this->*on_answer)(*record, reply);
      });
}

void MirrorReconciler::OnVoters(const cluster::Queue& queue, const replication::Reply& reply) {
  const auto* const voters = std::get_if<replication::GroupMembers>(&reply.answer);
  if (voters == nullptr) return EndTurn(queue.group);
  const bool is_copying = std::ranges::any_of(queue.members, [&](NodeId node) {
    return IsOpen(node) && std::ranges::count(voters->nodes, node) == 0;
  });
  if (is_copying && queue.is_mirrored() && AreReachable(queue.members)) return;
  turns_.at(queue.group) = {};
  if (WithAdded(queue, places_) != queue.members)
    return Ask(queue.group, replication::GetStats{}, &MirrorReconciler::OnStats);
  Place(queue, WithoutSurplus(queue, voters->nodes));
}

void MirrorReconciler::OnStats(const cluster::Queue& queue, const replication::Reply& reply) {
  const auto* const stats = std::get_if<replication::QueueStats>(&reply.answer);
  if (stats == nullptr) return EndTurn(queue.group);
  // The nodes report their room a moment after the first policy was set. All mirrors begin
  // together.
  const bool lacks_report = std::ranges::any_of(places_, [this](const cluster::Place& place) {
    const auto member = state().members().find(place.node);
    return member != state().members().end() && !member->second->disk_room;
  });
  if (lacks_report && cluster::HasMirroringPolicy(state())) return EndTurn(queue.group);
  const uint64_t bytes = stats->counts.total_bytes() + stats->counts.delayed_bytes;
  const auto large = static_cast<size_t>(std::ranges::count_if(
      turns_, [](const auto& each) { return each.second.bytes > kLargeBytes; }));
  if (bytes > kLargeBytes && large >= kLargeMax) return EndTurn(queue.group);
  NodeIds receivers;
  if (queue.durability() == cluster::Durability::kInMemory) {
    const NodeId home = queue.members.front();
    if (!HasRoom(home, bytes)) return WaitForRoom(queue, bytes, home);
    receivers.push_back(home);
  }
  std::vector<cluster::Place> places = places_;
  std::erase_if(places, [&](const cluster::Place& place) {
    return std::ranges::count(queue.members, place.node) == 0 && !HasRoom(place.node, bytes);
  });
  NodeIds members = WithAdded(queue, places);
  if (members == queue.members) return WaitForRoom(queue, bytes, WithAdded(queue, places_).back());
  for (cluster::Place& place : places_) {
    if (std::ranges::count(members, place.node) > std::ranges::count(queue.members, place.node)) {
      receivers.push_back(place.node);
      ++place.load;
    }
  }
  turns_.at(queue.group) = {.bytes = bytes, .receivers = std::move(receivers)};
  Place(queue, std::move(members));
}

void MirrorReconciler::WaitForRoom(const cluster::Queue& queue, uint64_t bytes, NodeId node) {
  EndTurn(queue.group);
  const auto found = state().members().find(node);
  if (found == state().members().end()) return;
  const cluster::MemberRecord& member = *found->second;
  const bool lacks_room = member.disk_room && !cluster::HasRoomFor(member, bytes);
  if (!lacks_room || !reported_.insert(queue.group).second) return;
  platform_.logger.Warning(
      "queue.mirror_waits",
      {{"vhost", queue.vhost}, {"queue", queue.name}, {"bytes", bytes}, {"node", member.name}});
}

// The turn continues at the next tick, until nothing is left to change.
void MirrorReconciler::Place(const cluster::Queue& queue, NodeIds members) {
  if (members == queue.members) return EndTurn(queue.group);
  platform_.on_change(queue, members);
  turns_.at(queue.group).is_busy = true;
  platform_.catalog->SubmitHere(
      cluster::PlaceQueue{
          .group = queue.group, .members = std::move(members), .expected_members = queue.members},
      [this, group = queue.group](const cluster::Outcome&) { turns_.at(group).is_busy = false; });
}

}  // namespace warren::broker
