#include "operations/queues/mirrors.h"

#include <set>
#include <string_view>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "cluster/catalog/mirroring.h"
#include "operations/queues/queues.h"
#include "operations/queues/replicas.h"
#include "operations/status/health.h"

namespace warren::operations {
namespace {

constexpr absl::Duration kSyncLookInterval = absl::Milliseconds(200);
// The caller of SyncQueue() must get the reason before its own timeout ends the call.
constexpr absl::Duration kSyncAnswerTime = absl::Seconds(1);

absl::StatusOr<broker::QueuePointer> FindMirroredQueue(const Context& context,
                                                       const std::string& vhost,
                                                       const std::string& name) {
  broker::QueuePointer queue;
  WARREN_RETURN_IF_ERROR(context.FindQueue(vhost, name, &queue));
  if (HasMirrors(*queue)) return queue;
  return absl::FailedPreconditionError(absl::StrCat(
      "queue '", name, "' is not mirrored: ",
      queue->traits().is_always_replicated
          ? "it is not a classic queue; quorum_status shows its replicas"
          : "that needs a policy with ha-mode, and a version with mirrors on all nodes"));
}

// Returns the queue's unfinished work; an empty text if there is none. The first call that reaches
// the leader sets `confirmed` to its commit index.
std::string WhyNotSynchronised(const Context& context, const cluster::Queue& queue,
                               std::optional<uint64_t>* confirmed) {
  const MemberList nodes = context.Nodes();
  std::vector<cluster::NodeId> named;
  if (queue.mirroring && queue.chosen_group_size == 0) {
    context.LookAtState(
        [&](const cluster::State& state) { named = cluster::NamedNodes(*queue.mirroring, state); });
  }
  const auto should_get_one = [&](const MemberList::Node& node) {
    const bool is_wanted = queue.members.size() < queue.target_group_size ||
                           absl::c_linear_search(named, node.record.node);
    return is_wanted && node.is_up && !node.record.drained &&
           !absl::c_linear_search(queue.members, node.record.node);
  };
  if (absl::c_any_of(nodes.nodes(), should_get_one))
    return "it waits for its turn, for a node or for disk space; see doctor";
  const auto rows = ListMembers(context, queue.vhost, queue.name);
  if (!rows.ok() || rows->front().state() != "leader") return "it has no leader";
  const uint64_t needed = confirmed->emplace(confirmed->value_or(rows->front().commit()));
  for (const cluster::NodeId member : queue.members) {
    const std::string name = nodes.NameOf(member);
    const auto has_all = [&](const api::QueueMember& row) {
      return row.node() == name && row.membership() == "voter" && row.last() >= needed;
    };
    if (nodes.IsUp(member) && absl::c_none_of(*rows, has_all))
      return absl::StrCat("it is still being copied to ", name);
  }
  return "";
}

}  // namespace

bool HasMirrors(const cluster::Queue& queue) {
  return !queue.traits().is_always_replicated && queue.is_movable();
}

std::optional<Mirrors> MirrorsOf(const cluster::Queue& queue, const reports::QueueState* state,
                                 const MemberList& nodes) {
  if (state == nullptr || !HasMirrors(queue)) return std::nullopt;
  Mirrors mirrors;
  for (const cluster::NodeId member : queue.members) {
    const std::string name = nodes.NameOf(member);
    if (name == state->node()) continue;
    mirrors.all.push_back(name);
    // The leader may reach a node that this one does not.
    const bool is_synchronised = absl::c_linear_search(state->synchronised(), member.value());
    if (is_synchronised || nodes.IsUp(member)) mirrors.running.push_back(name);
    if (is_synchronised) mirrors.synchronised.push_back(name);
  }
  return mirrors;
}

std::vector<api::CriticalQueue> ListCriticalMirrored(const Context& context,
                                                     cluster::NodeId without) {
  std::vector<broker::QueuePointer> mirrored;
  context.broker.topology()->ForEachVhost([&mirrored](const broker::VhostView& vhost) {
    vhost.ForEachQueue([&mirrored](const broker::QueuePointer& queue) {
      if (HasMirrors(*queue)) mirrored.push_back(queue);
    });
  });
  const MemberList nodes = context.Nodes();
  if (mirrored.empty() || nodes.nodes().size() == 1) return {};
  const std::string_view classic = cluster::QueueTypeName(cluster::QueueType::kClassic);
  std::vector<api::CriticalQueue> rows = ListCritical(context, without);
  std::erase_if(rows, [classic](const api::CriticalQueue& row) {
    return row.type() != classic && row.type() != "node";
  });
  // ListCritical() ignores an only copy that is down, or that no node could mirror.
  const QueueFigures figures(context);
  std::set<std::pair<std::string, std::string>> listed;
  for (const api::CriticalQueue& row : rows) listed.emplace(row.vhost(), row.name());
  for (const broker::QueuePointer& queue : mirrored) {
    if (queue->target_group_size < 2 || listed.contains({queue->vhost, queue->name})) continue;
    const reports::QueueState* const state = figures.StateOf(*queue);
    const bool is_only_copy =
        state == nullptr ? queue->members == std::vector{without}
                         : state->node() == nodes.NameOf(without) && state->synchronised().empty();
    if (!is_only_copy) continue;
    api::CriticalQueue& row = rows.emplace_back();
    row.set_name(queue->name);
    row.set_vhost(queue->vhost);
    row.set_type(std::string(classic));
    row.set_why("has no synchronised mirror");
  }
  return rows;
}

absl::Status SyncQueue(const Context& context, const std::string& vhost, const std::string& name) {
  const base::MonotonicTime began = context.clock.Now();
  std::optional<uint64_t> confirmed;
  cluster::GroupId group;
  while (true) {
    WARREN_ASSIGN_OR_RETURN(const broker::QueuePointer queue,
                            FindMirroredQueue(context, vhost, name));
    if (std::exchange(group, queue->group) != queue->group) confirmed.reset();  // Another queue.
    const std::string why_not = WhyNotSynchronised(context, *queue, &confirmed);
    if (why_not.empty()) return absl::OkStatus();
    if (context.is_cancelled() ||
        context.clock.Now() - began + kSyncAnswerTime >= context.time_left) {
      return absl::DeadlineExceededError(
          absl::StrCat("queue '", name, "' is not synchronised yet: ", why_not));
    }
    absl::SleepFor(kSyncLookInterval);
  }
}

absl::Status CancelSyncQueue(const Context& context, const std::string& vhost,
                             const std::string& name) {
  WARREN_ASSIGN_OR_RETURN(const broker::QueuePointer queue,
                          FindMirroredQueue(context, vhost, name));
  Question question;
  question.set_group(queue->group.value());
  const QueueFigures figures(context, question);
  const std::optional<Mirrors> mirrors =
      MirrorsOf(*queue, figures.StateOf(*queue), context.Nodes());
  if (!mirrors) return absl::UnavailableError(absl::StrCat("queue '", name, "' has no leader"));
  if (mirrors->synchronised == mirrors->running) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("queue '", name,
                   "' is being copied to a mirror. That does not block its clients, and ends only "
                   "if the policy no longer asks for the mirror"));
}

}  // namespace warren::operations
