// Commands about the nodes of the cluster.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/policies.h"
#include "cluster/catalog/removing.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

// Removes the node from the queue. Deletes the queue if it is exclusive to a connection of this
// node, or if it has no other member and cannot be recreated.
void RemoveFrom(const Shared<Queue>& queue, const RemoveMember& command, Work& work) {
  const NodeId node = command.node;
  const bool owner_gone = queue->owner && queue->owner->node == node;
  if (queue->members.size() == 1 && queue->members.front() == node) {
    NoteLoss(*queue, work);
    if (command.successor && queue->is_durable() && !queue->set_aside) {
      return Recreate(queue, command.successor->node, work);
    }
    Remove(queue, DataCleanup::kDone, work);
    return RemoveVhostOfSetAside(*queue, work);
  }
  if (owner_gone) return Remove(queue, DataCleanup::kNeeded, work);
  auto left = std::make_shared<Queue>(*queue);
  std::erase(left->members, node);
  left->has_moved = true;
  const Shared<Queue> put = std::move(left);
  work.state.PutQueue(put);
  work.changes.emplace_back(QueuePut{.queue = put, .config_changed = false});
}

// `replaced`: a member whose name is about to become free.
Refusal CheckMember(const MemberRecord& member, const State& state, NodeId replaced = NodeId()) {
  if (Refusal refusal = CheckName("node", member.name)) return refusal;
  if (Refusal refusal = CheckName("address", member.address)) return refusal;
  if (member.node.IsNone()) return PreconditionFailed("the node has no id");
  for (const auto& [node, other] : state.members()) {
    if (node == member.node || node == replaced || other->name != member.name) continue;
    return PreconditionFailed(
        absl::StrCat("node '", member.name,
                     "' is already a member with another id, so it may have lost its data; remove "
                     "the old member with forget_cluster_node first"));
  }
  return std::nullopt;
}

}  // namespace

Refusal Apply(const PutMember& command, Work& work) {
  const MemberRecord& member = command.member;
  if (Refusal refusal = CheckMember(member, work.state)) return refusal;
  const auto& members = work.state.members();
  const auto before = members.find(member.node);
  if (before != members.end() && *before->second == member) return std::nullopt;
  const auto made = std::make_shared<const MemberRecord>(member);
  work.state.PutMember(made);
  work.changes.emplace_back(MemberPut{made});
  return std::nullopt;
}

Refusal Apply(const MarkMember& command, Work& work) {
  const auto found = work.state.members().find(command.node);
  if (found == work.state.members().end()) return std::nullopt;
  MemberRecord member = *found->second;
  member.drained = command.drained.value_or(member.drained);
  member.low_on_memory = command.low_on_memory.value_or(member.low_on_memory);
  member.low_on_disk = command.low_on_disk.value_or(member.low_on_disk);
  member.stream_addresses = command.stream_addresses.value_or(member.stream_addresses);
  if (command.disk_room) member.disk_room = command.disk_room;
  return Apply(PutMember{std::move(member)}, work);
}

Refusal Apply(const RemoveMember& command, Work& work) {
  const auto& members = work.state.members();
  const auto found = members.find(command.node);
  if (found == members.end()) return std::nullopt;
  if (members.size() == 1)
    return PreconditionFailed("the last node of a cluster cannot be removed");
  if (command.successor) {
    if (members.contains(command.successor->node)) {
      return PreconditionFailed("the successor of a node must be a new node");
    }
    if (Refusal refusal = CheckMember(*command.successor, work.state, command.node)) return refusal;
  }
  const Shared<MemberRecord> member = found->second;
  std::vector<Shared<Queue>> concerned;
  for (const auto& [name, vhost] : work.state.vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      const bool is_there = std::find(queue->members.begin(), queue->members.end(), command.node) !=
                            queue->members.end();
      if (is_there || (queue->owner && queue->owner->node == command.node)) {
        concerned.push_back(queue);
      }
    }
  }
  const std::vector only_there{command.node};
  TakeOutOfCut([&only_there](const Queue& copy) { return copy.members == only_there; }, work);
  for (const Shared<Queue>& queue : concerned) RemoveFrom(queue, command, work);
  std::vector<GroupId> lost;  // No other node has their data, or would remove their tombstones.
  for (const auto& [group, tombstone] : work.state.groups_to_delete()) {
    if (tombstone.members == only_there) lost.push_back(group);
  }
  for (const GroupId group : lost) work.state.RemoveTombstone(group);
  work.state.RemoveMember(command.node);
  if (work.state.settings().protocol >= replication::kProtocolUpgradingMachines)
    work.state.AddFormerMember(member);
  work.changes.emplace_back(MemberGone{member});
  return command.successor ? Apply(PutMember{*command.successor}, work) : std::nullopt;
}

Refusal Apply(const PlaceQueue& command, Work& work) {
  const Shared<Queue>* found = work.state.FindQueue(command.group);
  if (found == nullptr) return std::nullopt;
  if ((*found)->members == command.members && !command.chosen_group_size) return std::nullopt;
  const Shared<Queue> queue = *found;
  const bool is_expected = command.expected_members.empty() ||
                           queue->members == command.expected_members ||
                           queue->members == command.members;
  if (!is_expected) {
    return ChangedConcurrently({.kind = "queue", .name = queue->name, .vhost = queue->vhost});
  }
  if (!queue->is_movable()) {
    return PreconditionFailed(
        absl::StrCat("queue '", queue->name, "' in vhost '", queue->vhost,
                     "' is not a quorum queue and not mirrored, so it cannot be moved"));
  }
  std::vector<NodeId> sorted = command.members;
  std::sort(sorted.begin(), sorted.end());
  const bool twice = std::adjacent_find(sorted.begin(), sorted.end()) != sorted.end();
  if (sorted.empty() || sorted.front().IsNone() || twice) {
    return PreconditionFailed(
        "a queue must have at least one member, and at most one on each node");
  }
  auto placed = std::make_shared<Queue>(*queue);
  placed->members = command.members;
  placed->has_moved = queue->has_moved || queue->members != command.members;
  if (placed->has_moved && !placed->is_durable()) {
    placed->uses_disk = true;
    placed->born = {};
  }
  placed->chosen_group_size = command.chosen_group_size.value_or(queue->chosen_group_size);
  Resolve(*work.state.FindVhost(queue->vhost), work.state.settings(), placed.get());
  const Shared<Queue> put = std::move(placed);
  work.state.PutQueue(put);
  work.changes.emplace_back(QueuePut{.queue = put, .config_changed = false});
  return std::nullopt;
}

}  // namespace warren::cluster
