#include "operations/queues/queue_type.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "broker/ports/reply_status.h"
#include "cluster/catalog/queue_type_change.h"
#include "cluster/partitions/overlay_catalog.h"
#include "operations/definitions/catalog_differences.h"
#include "operations/messages/queue_requests.h"
#include "operations/queues/queue_type_rules.h"
#include "operations/queues/replicas.h"

namespace warren::operations {
namespace {

constexpr absl::Duration kReplicasOfNewTypeTimeout = absl::Seconds(30);
constexpr absl::Duration kReplicasOfNewTypeInterval = absl::Milliseconds(50);

struct TypePlan {
  TypeChange change = {};
  std::vector<std::string> differences = {};  // Empty: the queue has the type already.
};

absl::StatusOr<std::vector<reports::Consumer>> AskForConsumersOf(const Context& context,
                                                                 const cluster::Queue& queue) {
  Question question;
  question.set_topic(Question::CONSUMERS);
  question.set_vhost(queue.vhost);
  const ClusterReport report = context.AskAll(question);
  WARREN_RETURN_IF_ERROR(report.missing.Check(
      Absence::kChanging, absl::StrCat("the consumers of queue '", queue.name, "' are unknown")));
  std::vector<reports::Consumer> consumers;
  for (const reports::Consumer& each : report.all.consumers()) {
    if (each.row().queue_name() == queue.name) consumers.push_back(each);
  }
  return consumers;
}

// Mirrors wait for room, but a quorum queue gets its members at once.
std::map<std::string, uint64_t> AskForDiskRoom(const Context& context,
                                               const cluster::Queue& queue) {
  if (!queue.traits().is_always_replicated || queue.members.size() >= queue.target_group_size)
    return {};
  const ClusterReport report = context.AskAll(Question::NODE);
  std::map<std::string, uint64_t> room;
  for (const reports::Node& node : report.all.nodes()) {
    for (const auto& counter : node.resources()) {
      if (counter.name() != "disk_free") continue;
      const uint64_t available = counter.value();
      room[node.name()] = available - std::min<uint64_t>(available, node.disk_free_limit());
    }
  }
  const MemberList nodes = context.Nodes();
  for (const MemberList::Node& node : nodes.nodes()) {
    if (node.record.drained || std::ranges::count(queue.members, node.record.node) > 0)
      room.erase(node.name);
  }
  return room;
}

absl::StatusOr<TypeChange> ForeseeTypeChange(const Context& context,
                                             const api::ChangeQueueTypeRequest& request) {
  const std::optional<cluster::QueueType> type = cluster::FindQueueType(request.type());
  if (!type) {
    return absl::InvalidArgumentError(
        absl::StrCat("expected classic or quorum, not '", request.type(), "'"));
  }
  broker::QueuePointer queue;
  WARREN_RETURN_IF_ERROR(context.FindQueue(request.vhost(), request.queue(), &queue));
  TypeChange change{.before = *queue, .after = *queue};
  if (queue->type == *type) return change;
  cluster::Refusal refusal;
  context.LookAtState([&](const cluster::State& state) {
    change.nodes = std::max<size_t>(state.members().size(), 1);
    refusal = cluster::SetType(*type, state, &change.after);
  });
  if (refusal) return broker::ToStatus(*refusal);
  return change;
}

absl::StatusOr<TypePlan> PlanTypeChange(const Context& context,
                                        const api::ChangeQueueTypeRequest& request) {
  TypePlan plan;
  WARREN_ASSIGN_OR_RETURN(plan.change, ForeseeTypeChange(context, request));
  const cluster::Queue& queue = plan.change.before;
  if (queue.copy_of) return broker::ToStatus(cluster::IsOnlyACopy(queue));
  // This node's catalog may be out of date.
  if (!context.broker.node().HoldsLease())
    return broker::ToStatus(cluster::OverlayCatalog::NeedsMajority());
  if (queue.type == plan.change.after.type) return plan;
  WARREN_ASSIGN_OR_RETURN(const auto consumers, AskForConsumersOf(context, queue));
  WARREN_ASSIGN_OR_RETURN(const auto stats, GetQueueStats(context.broker, queue));
  plan.change.disk_room = AskForDiskRoom(context, plan.change.after);
  const std::string settings = ChangedSettings(queue, plan.change.after);
  const std::vector<std::string> obstacles = ListObstacles(plan.change, stats.counts, consumers);
  if (!obstacles.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot change the type of queue '", queue.name, "' in vhost '", queue.vhost,
        "': ", absl::StrJoin(obstacles, ". Also, "), ". The change would be: ", settings));
  }
  plan.differences = ListChangesOfBehaviour(plan.change);
  plan.differences.insert(plan.differences.begin(), settings);
  return plan;
}

// Returns whether the catalog names the members that the queue can have on the nodes that run.
bool HasMembersOfItsType(const cluster::Queue& queue, const MemberList& nodes) {
  const auto usable = static_cast<size_t>(std::ranges::count_if(
      nodes.nodes(), [](const auto& node) { return node.is_up && !node.record.drained; }));
  return queue.members.size() >= std::min<size_t>(queue.target_group_size, usable) &&
         (queue.traits().is_always_replicated || queue.members.size() <= queue.target_group_size);
}

// The catalog's leader adds or removes the members.
bool AwaitMembersOfNewType(const Context& context, const TypeChange& change) {
  const cluster::Queue& queue = change.after;
  const base::MonotonicTime until =
      context.clock.Now() + std::min(kReplicasOfNewTypeTimeout, context.time_left / 2);
  broker::QueuePointer now;
  bool is_gone = false;
  const base::Polling polling{.within = until - context.clock.Now(),
                              .every = kReplicasOfNewTypeInterval};
  const bool is_over = context.PollUntil(polling, [&] {
    is_gone = !context.FindQueue(queue.vhost, queue.name, &now).ok();
    return is_gone || HasMembersOfItsType(*now, context.Nodes());
  });
  return is_over && !is_gone && AwaitMembers(context, queue, until - context.clock.Now()).ok() &&
         now->members.size() >= std::min<size_t>(now->target_group_size, change.nodes);
}

}  // namespace

absl::StatusOr<api::QueueTypeChanged> ChangeQueueType(const Context& context,
                                                      const api::ChangeQueueTypeRequest& request,
                                                      broker::Auditor* by) {
  WARREN_ASSIGN_OR_RETURN(const TypePlan plan, PlanTypeChange(context, request));
  const cluster::Queue& after = plan.change.after;
  api::QueueTypeChanged changed;
  changed.set_old_type(std::string(plan.change.before.traits().name));
  changed.set_type(std::string(after.traits().name));
  if (plan.differences.empty()) return changed;
  WARREN_RETURN_IF_ERROR(context.broker.Submit(
      cluster::ChangeQueueType{after.vhost, after.name, after.type, after.group}, by));
  for (const std::string& each : plan.differences) changed.add_differences(each);
  if (const auto warning = context.broker.AwaitPolicies(after.vhost))
    changed.add_warnings(*warning);
  if (!AwaitMembersOfNewType(context, plan.change)) {
    changed.add_warnings(
        "the queue does not have the replicas of its new type yet; `list_queues name members "
        "online` shows them");
  }
  return changed;
}

absl::StatusOr<api::Preview> PreviewQueueType(const Context& context,
                                              const api::ChangeQueueTypeRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const TypePlan plan, PlanTypeChange(context, request));
  api::Preview preview;
  preview.set_messages_lost(0);
  if (plan.differences.empty()) return preview;
  api::PreviewedChange& row = *preview.add_changes();
  row.set_action("change");
  row.set_kind("queue");
  row.set_vhost(request.vhost());
  row.set_name(request.queue());
  row.set_detail(absl::StrJoin(plan.differences, "; "));
  row.set_messages_lost(0);
  return preview;
}

}  // namespace warren::operations
