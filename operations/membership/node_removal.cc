#include "operations/membership/node_removal.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "operations/definitions/preview.h"
#include "operations/membership/recovery.h"

namespace warren::operations {
namespace {

// Returns FAILED_PRECONDITION if a replicated queue has no replica on another node.
absl::Status CheckOtherMembers(const Context& context, const MemberList::Node& node) {
  std::string first;
  size_t lost = 0;
  std::map<cluster::GroupId, broker::QueuePointer> moved;  // Their new members may be empty.
  context.LookAtState([&](const cluster::State& state) {
    for (const auto& [vhost_name, vhost] : state.vhosts()) {
      for (const auto& [name, queue] : vhost.queues) {
        if (queue->is_temporary()) continue;
        const bool is_only_there = queue->members == std::vector{node.record.node};
        // Also if the catalog no longer names the node, because the group may not have followed.
        if (queue->has_moved && !is_only_there) moved[queue->group] = queue;
        if (!is_only_there || !queue->is_movable()) continue;
        if (++lost == 1) first = absl::StrCat("'", name, "' in vhost '", vhost_name, "'");
      }
    }
  });
  if (lost == 0) {
    const std::set<cluster::GroupId> dependent = FindDependentOn(context, node.record.node, moved);
    if (dependent.empty()) return absl::OkStatus();
    const cluster::Queue& queue = *moved.at(*dependent.begin());
    return absl::FailedPreconditionError(absl::StrCat(
        "possibly only ", node.name, " has the messages of queue '", queue.name, "' in vhost '",
        queue.vhost, "', because its other replicas are not complete (such queues: ",
        dependent.size(), "). Start all nodes that are down to keep them, or add --for-good"));
  }
  return absl::FailedPreconditionError(
      absl::StrCat("only ", node.name, " has the messages of ", lost,
                   lost == 1 ? " replicated queue: " : " replicated queues, such as ", first,
                   ". Start the node to keep them, or add --for-good to delete them"));
}

cluster::NodeId UnusedNodeId(const MemberList& members) {
  uint64_t id = 1;
  while (std::ranges::any_of(members.nodes(), [&id](const MemberList::Node& each) {
    return each.record.node.value() == id;
  })) {
    ++id;
  }
  return cluster::NodeId(id);
}

}  // namespace

absl::StatusOr<MemberList::Node> FindNodeToForget(const Context& context, const std::string& name,
                                                  NodeEvacuation::Loss loss) {
  MemberList::Node node;
  WARREN_RETURN_IF_ERROR(context.FindNode(name, &node));
  if (node.is_up && (node.record.node == context.Self() || !node.record.drained)) {
    return absl::FailedPreconditionError(absl::StrCat(
        node.name, " is running; remove it with warrenctl reset on that node, or stop it first"));
  }
  if (!node.is_up && loss == NodeEvacuation::Loss::kRefused) {
    WARREN_RETURN_IF_ERROR(CheckOtherMembers(context, node));
  }
  return node;
}

absl::StatusOr<api::Preview> PreviewForgetting(const Context& context, const std::string& name,
                                               NodeEvacuation::Loss loss) {
  WARREN_ASSIGN_OR_RETURN(const MemberList::Node node, FindNodeToForget(context, name, loss));
  if (!node.is_up) return PreviewCommand(context, cluster::RemoveMember{node.record.node});
  api::PreviewResetRequest request;
  request.set_for_good(loss == NodeEvacuation::Loss::kAccepted);
  const Host::Answer answer =
      context.host.Call(node.record.node, "PreviewAdmin/PreviewReset", request,
                        std::min(kCommandTimeout, context.time_left));
  WARREN_RETURN_IF_ERROR(answer.status);
  api::Preview preview;
  if (preview.ParseFromString(absl::StrJoin(answer.messages, ""))) return preview;
  return absl::InternalError(absl::StrCat("the answer of ", node.name, " is unreadable"));
}

absl::StatusOr<api::Preview> PreviewReplacement(const Context& context, const std::string& name) {
  MemberList::Node node;
  WARREN_RETURN_IF_ERROR(context.FindNode(name, &node));
  const MemberList members = context.Nodes();
  if (members.nodes().size() == 1)
    return absl::FailedPreconditionError("the only node of a cluster cannot be replaced");
  cluster::MemberRecord successor = node.record;
  successor.node = UnusedNodeId(members);
  return PreviewCommand(
      context, cluster::RemoveMember{.node = node.record.node, .successor = std::move(successor)});
}

absl::StatusOr<api::Preview> PreviewEvacuation(const Context& context, NodeEvacuation::Loss loss) {
  const NodeEvacuation evacuation(context, loss);
  WARREN_RETURN_IF_ERROR(evacuation.CheckWithoutLeaving());
  return PreviewCommand(context, evacuation.Plan());
}

absl::StatusOr<api::Preview> PreviewReset(const Context& context, NodeEvacuation::Loss loss) {
  const NodeEvacuation evacuation(context, loss);
  WARREN_RETURN_IF_ERROR(evacuation.Check());
  if (context.Nodes().nodes().size() == 1) return PreviewDeletingAll(context);
  cluster::Batch batch = evacuation.Plan();
  batch.steps.emplace_back(cluster::RemoveMember{context.Self()});
  return PreviewCommand(context, std::move(batch));
}

}  // namespace warren::operations
