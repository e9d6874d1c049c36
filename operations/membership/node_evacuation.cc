#include "operations/membership/node_evacuation.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cluster/placement/placement.h"
#include "operations/queues/replicas.h"
#include "raft/quorum.h"

namespace warren::operations {
namespace {

using broker::QueuePointer;
using cluster::NodeId;

// Queues that must be copied may be large.
constexpr absl::Duration kReplicaTimeout = absl::Hours(1);
// With Loss::kAccepted, a move that another command has begun gets this time to end.
constexpr absl::Duration kLossAcceptedAfter = absl::Seconds(20);
constexpr size_t kNamed = 5;

uint64_t MessagesIn(const queue::Counts& counts) {
  return counts.ready + counts.leased + counts.delayed + counts.retrying + counts.dead_letters;
}

// Returns all nodes except this one, as candidates for new replicas.
std::vector<cluster::Place> PlacesOf(const MemberList& member_list, NodeId self,
                                     const std::map<NodeId, uint64_t>& loads) {
  std::vector<cluster::Place> places;
  for (const MemberList::Node& node : member_list.nodes()) {
    if (node.record.node == self) continue;
    const auto load = loads.find(node.record.node);
    const uint64_t members = load == loads.end() ? 0 : load->second;
    places.push_back({.node = node.record.node,
                      .zone = node.record.zone,
                      .load = members,
                      .homes = members,
                      .is_open = node.is_up && !node.record.drained});
  }
  return places;
}

// Returns the members without `self`. If there are `places`, adds another node instead.
std::vector<NodeId> OthersOf(const std::vector<NodeId>& members, NodeId self,
                             std::vector<cluster::Place>* places) {
  if (members.size() == 1) {
    const NodeId other = cluster::LeastBusyHome(NodeId(), *places);
    return other.IsNone() ? std::vector<NodeId>() : std::vector<NodeId>{other};
  }
  std::vector<NodeId> others = cluster::ReplaceMember(members, self, places);
  if (!others.empty()) return others;
  others = members;
  std::erase(others, self);
  return others;
}

bool HasMajority(const std::vector<NodeId>& members, const MemberList& member_list) {
  const auto up = static_cast<size_t>(
      std::count_if(members.begin(), members.end(),
                    [&member_list](NodeId node) { return member_list.IsUp(node); }));
  return up >= raft::MajorityOf(members.size());
}

// A former member that another command has removed meanwhile may be leaving, so it does not return.
cluster::PlaceQueue PlaceBack(const cluster::Queue& queue, std::vector<NodeId> former,
                              NodeId self) {
  std::erase_if(former, [&](NodeId node) {
    return node != self && !absl::c_linear_search(queue.members, node);
  });
  return {.group = queue.group, .members = std::move(former), .expected_members = queue.members};
}

// Other commands, such as the reset of a second node, may change the members of the same queues.
absl::Status RepeatAfterConflicts(absl::FunctionRef<absl::Status()> plan_and_submit) {
  constexpr int kAttempts = 20;
  absl::Status status = plan_and_submit();
  for (int attempt = 1; attempt < kAttempts && absl::IsAborted(status); ++attempt)
    status = plan_and_submit();
  return status;
}

absl::Status Refusal(const std::vector<QueuePointer>& lost, uint64_t messages) {
  std::string names;
  for (size_t i = 0; i < std::min(lost.size(), kNamed); ++i) {
    absl::StrAppend(&names, i == 0 ? "" : ", ", "'", lost[i]->name, "' in vhost '", lost[i]->vhost,
                    "'");
  }
  if (lost.size() > kNamed) absl::StrAppend(&names, " and ", lost.size() - kNamed, " more");
  return absl::FailedPreconditionError(absl::StrCat(
      lost.size() == 1 ? "a queue" : "queues", " would be lost, with ", messages,
      " messages: ", names, " cannot move to another node. To delete them, add --for-good"));
}

}  // namespace

std::vector<NodeEvacuation::Part> NodeEvacuation::Parts(Spares spares) const {
  const NodeId self = context_.Self();
  std::vector<Part> parts;
  std::map<NodeId, uint64_t> loads;
  context_.LookAtState([&](const cluster::State& state) {
    for (const auto& [vhost_name, vhost] : state.vhosts()) {
      for (const auto& [name, queue] : vhost.queues) {
        for (const NodeId member : queue->members) ++loads[member];
        if (!queue->is_temporary() && absl::c_linear_search(queue->members, self))
          parts.push_back({.queue = queue, .others = {}});
      }
    }
  });
  const MemberList member_list = context_.Nodes();
  std::vector<cluster::Place> places;
  if (spares == Spares::kTaken) places = PlacesOf(member_list, self, loads);
  for (Part& part : parts) {
    if (!part.queue->is_movable()) continue;
    part.others = OthersOf(part.queue->members, self, &places);
    if (!part.others.empty() && !HasMajority(part.others, member_list)) part.others.clear();
  }
  return parts;
}

absl::Status NodeEvacuation::Check() const {
  std::vector<NodeId> others;
  const MemberList member_list = context_.Nodes();
  for (const MemberList::Node& node : member_list.nodes()) others.push_back(node.record.node);
  std::erase(others, context_.Self());
  if (!others.empty() && !HasMajority(others, member_list)) {
    return absl::FailedPreconditionError(
        "too many other nodes are down: without this node, the cluster would have no majority. "
        "Start them, or remove them with forget_cluster_node. If they have removed this node, use "
        "force_reset");
  }
  return CheckLoss(Spares::kTaken);
}

absl::Status NodeEvacuation::CheckWithoutLeaving() const {
  if (context_.Nodes().nodes().size() > 1) return Check();
  return absl::FailedPreconditionError("the cluster has no other node that could take over");
}

cluster::Batch NodeEvacuation::Plan() const {
  cluster::Batch batch;
  for (const Part& part : Parts(Spares::kTaken)) {
    const cluster::Queue& queue = *part.queue;
    if (!part.others.empty()) {
      batch.steps.emplace_back(cluster::PlaceQueue{.group = queue.group, .members = part.others});
    } else if (loss_ == Loss::kRefused && !queue.is_movable()) {
      batch.steps.emplace_back(
          cluster::DeleteQueue{.vhost = queue.vhost, .name = queue.name, .group = queue.group});
    }
  }
  return batch;
}

absl::Status NodeEvacuation::CheckLoss(Spares spares) const {
  if (loss_ == Loss::kAccepted) return absl::OkStatus();
  std::map<cluster::GroupId, uint64_t> messages;
  for (const broker::QueueRow& row : context_.broker.ListQueues()) {
    messages[row.queue->group] = MessagesIn(row.counts);
  }
  std::vector<QueuePointer> lost;
  uint64_t messages_lost = 0;
  const bool is_alone = context_.Nodes().nodes().size() == 1;
  for (const Part& part : Parts(spares)) {
    const uint64_t held = messages[part.queue->group];
    const bool may_go = !is_alone && !part.queue->is_movable() && held == 0;
    if (may_go || !part.others.empty()) continue;
    lost.push_back(part.queue);
    messages_lost += held;
  }
  return lost.empty() ? absl::OkStatus() : Refusal(lost, messages_lost);
}

// The catalog forgets a member at once, but the group needs it until the new members have its log.
absl::Status NodeEvacuation::AwaitEarlierMoves() const {
  std::vector<QueuePointer> moved;
  context_.LookAtState([&](const cluster::State& state) {
    for (const auto& [vhost_name, vhost] : state.vhosts()) {
      for (const auto& [name, queue] : vhost.queues) {
        if (queue->has_moved && !absl::c_linear_search(queue->members, context_.Self()))
          moved.push_back(queue);
      }
    }
  });
  const base::MonotonicTime until =
      context_.clock.Now() + (loss_ == Loss::kAccepted ? kLossAcceptedAfter : kReplicaTimeout);
  for (const QueuePointer& queue : moved) {
    const absl::Status left = AwaitOwnRemoval(context_, *queue, until - context_.clock.Now());
    if (left.ok() || absl::IsNotFound(left)) continue;
    if (loss_ == Loss::kAccepted && context_.clock.Now() >= until) break;
    return absl::Status(left.code(), absl::StrCat(left.message(),
                                                  ". It needs this node until then; to leave "
                                                  "nevertheless, add --for-good"));
  }
  return absl::OkStatus();
}

absl::Status NodeEvacuation::AddReplicas() {
  // Clients are still served during this wait.
  if (loss_ == Loss::kRefused) WARREN_RETURN_IF_ERROR(AwaitEarlierMoves());
  return RepeatAfterConflicts([this] {
    std::vector<Part> grown;
    for (Part& part : Parts(Spares::kTaken)) {
      std::vector<NodeId> all = part.queue->members;
      for (const NodeId node : part.others) {
        if (!absl::c_linear_search(all, node)) all.push_back(node);
      }
      if (all.size() == part.queue->members.size()) continue;
      part.others = std::move(all);
      grown.push_back(std::move(part));
    }
    return Place(grown);
  });
}

absl::Status NodeEvacuation::RemoveReplicas() {
  const auto stays = [](const Part& part) { return part.others.empty(); };
  return RepeatAfterConflicts([&]() -> absl::Status {
    std::vector<Part> parts = Parts(Spares::kLeftOut);
    // Includes queues and messages that clients have added in the meantime.
    WARREN_RETURN_IF_ERROR(CheckLoss(Spares::kLeftOut));
    if (loss_ == Loss::kRefused) WARREN_RETURN_IF_ERROR(DeleteEmpty(parts));
    std::erase_if(parts, stays);
    WARREN_RETURN_IF_ERROR(Place(parts));
    WARREN_RETURN_IF_ERROR(AwaitEarlierMoves());
    // Another node that leaves may have given this one a replica meanwhile.
    WARREN_RETURN_IF_ERROR(CheckLoss(Spares::kLeftOut));
    if (absl::c_all_of(Parts(Spares::kLeftOut), stays)) return absl::OkStatus();
    return absl::AbortedError("other commands keep placing replicas on this node; try again");
  });
}

absl::Status NodeEvacuation::Restore() {
  const auto before = std::exchange(before_, {});
  return RepeatAfterConflicts([&] {
    std::vector<cluster::Step> steps;
    context_.LookAtState([&](const cluster::State& state) {
      for (const auto& [group, former] : before) {
        const QueuePointer* const queue = state.FindQueue(group);
        if (queue == nullptr) continue;
        steps.emplace_back(PlaceBack(**queue, former, context_.Self()));
      }
    });
    return SubmitSteps(context_, std::move(steps));
  });
}

absl::Status NodeEvacuation::Place(const std::vector<Part>& parts) {
  std::vector<cluster::Step> steps;
  for (const Part& part : parts) {
    const cluster::Queue& queue = *part.queue;
    before_.try_emplace(queue.group, queue.members);
    steps.emplace_back(cluster::PlaceQueue{
        .group = queue.group, .members = part.others, .expected_members = queue.members});
  }
  WARREN_RETURN_IF_ERROR(SubmitSteps(context_, std::move(steps)));
  for (const Part& part : parts) {
    const absl::Status there = AwaitMembers(context_, *part.queue, kReplicaTimeout);
    if (!there.ok() && !absl::IsNotFound(there)) return there;
  }
  return absl::OkStatus();
}

// Clients of other nodes may publish to these queues until they are deleted, so only the deletion
// itself can check that they are empty. On a single node there are none.
absl::Status NodeEvacuation::DeleteEmpty(const std::vector<Part>& parts) const {
  for (const Part& part : parts) {
    if (part.queue->is_movable()) continue;
    const auto deleted =
        context_.broker.DeleteQueue(part.queue, {.if_empty = true, .if_no_messages = true});
    if (!deleted.ok() && !absl::IsNotFound(deleted.status())) return deleted.status();
  }
  return absl::OkStatus();
}

}  // namespace warren::operations
