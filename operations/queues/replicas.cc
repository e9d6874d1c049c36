#include "operations/queues/replicas.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "cluster/catalog/pattern.h"
#include "cluster/placement/placement.h"
#include "operations/context/answers.h"

namespace warren::operations {
namespace {

using broker::QueuePointer;
using cluster::NodeId;

constexpr absl::Duration kMemberTimeout = absl::Seconds(50);  // A new replica copies the queue.
constexpr absl::Duration kPlacementLookInterval = absl::Milliseconds(100);
constexpr size_t kStepsMax = 500;  // In one command to the catalog.

std::string_view RoleName(raft::Role role) {
  switch (role) {
    case raft::Role::kFollower:
      return "follower";
    case raft::Role::kPreCandidate:
      return "pre_vote";
    case raft::Role::kCandidate:
      return "candidate";
    case raft::Role::kLeader:
      return "leader";
  }
  return "";
}

std::string_view MembershipName(const raft::Membership& membership, cluster::NodeId node) {
  return membership.IsVoter(node) ? "voter" : "learner";
}

absl::StatusOr<QueuePointer> FindReplicatedQueue(const Context& context, const std::string& vhost,
                                                 const std::string& name) {
  QueuePointer queue;
  WARREN_RETURN_IF_ERROR(context.FindQueue(vhost, name, &queue));
  if (queue->is_movable()) return queue;
  return absl::InvalidArgumentError(
      absl::StrCat("queue '", name, "' is not a quorum queue or a stream, and is not mirrored"));
}

absl::StatusOr<std::vector<QueuePointer>> SelectQueues(const Context& context,
                                                       const std::string& vhosts,
                                                       const std::string& queues) {
  WARREN_ASSIGN_OR_RETURN(const auto vhost_pattern, cluster::Pattern::Compile(vhosts));
  WARREN_ASSIGN_OR_RETURN(const auto queue_pattern, cluster::Pattern::Compile(queues));
  std::vector<QueuePointer> selected;
  context.LookAtState([&](const cluster::State& state) {
    for (const auto& [name, vhost] : state.vhosts()) {
      for (const auto& [queue_name, queue] : vhost.queues) {
        if (queue->is_movable()) selected.push_back(queue);
      }
    }
  });
  std::erase_if(selected, [&](const QueuePointer& queue) {
    return !vhost_pattern->Matches(queue->vhost) || !queue_pattern->Matches(queue->name);
  });
  return selected;
}

std::vector<NodeId> Changed(std::vector<NodeId> members, MemberChange change, NodeId node) {
  if (change == MemberChange::kDelete) std::erase(members, node);
  if (change == MemberChange::kAdd && !absl::c_linear_search(members, node))
    members.push_back(node);
  return members;
}

// The operator's number of members also becomes the target size. Otherwise the catalog's leader
// would revert the change (broker/catalog/replicas/member_replacer.h).
cluster::PlaceQueue Placement(const cluster::Queue& queue, std::vector<NodeId> members) {
  const auto size = static_cast<uint32_t>(members.size());
  cluster::PlaceQueue command{
      .group = queue.group, .members = std::move(members), .expected_members = queue.members};
  const bool has_fewer = size < queue.members.size();
  if (has_fewer || size > queue.target_group_size) command.chosen_group_size = size;
  return command;
}
absl::Status LastOne(const cluster::Queue& queue) {
  return absl::FailedPreconditionError(absl::StrCat(
      "queue '", queue.name, "' has no other member; to remove the last one, delete the queue"));
}

// Distributes the homes evenly over the nodes, and adds a step for each changed placement.
void EvenOut(const std::vector<NodeId>& nodes, std::vector<cluster::Placement>* placements,
             std::vector<cluster::Step>* steps) {
  for (cluster::Placement& changed : cluster::EvenOutHomes(*placements, nodes)) {
    const auto old = std::ranges::find(*placements, changed.group, &cluster::Placement::group);
    steps->emplace_back(cluster::PlaceQueue{
        .group = changed.group, .members = changed.members, .expected_members = old->members});
    *old = std::move(changed);
  }
}

bool IsOfLeader(const reports::Members& members) {
  return !members.rows().empty() && members.rows(0).state() == RoleName(raft::Role::kLeader);
}

// Whether to list the nodes that the leader is going to add. Its catalog may be older than ours.
enum class Planned : uint8_t { kLeftOut, kIncluded };

reports::Members MembersOf(const Context& context, const cluster::Queue& queue,
                           Planned planned = Planned::kLeftOut) {
  Question question;
  if (planned == Planned::kIncluded) {
    question.set_vhost(queue.vhost);
    question.set_name(queue.name);
  }
  question.set_topic(Question::MEMBERS);
  question.set_group(queue.group.value());
  Report report;
  context.ask_here(question, &report).IgnoreError();
  if (absl::c_none_of(report.members(), IsOfLeader)) report = context.AskAll(question).all;
  const auto leader = absl::c_find_if(report.members(), IsOfLeader);
  if (leader != report.members().end()) return *leader;
  return report.members().empty() ? reports::Members() : report.members(0);
}

// Returns whether the leader has exactly the queue's members, and all of them vote. A learner may
// be promoted at any moment, so a node that is one is not free to go. Only the leader is believed,
// because a removed member may not know of its removal.
bool HasSettledMembers(const Context& context, const cluster::Queue& queue) {
  const reports::Members members = MembersOf(context, queue, Planned::kIncluded);
  if (!IsOfLeader(members) || std::cmp_not_equal(members.rows_size(), queue.members.size()))
    return false;
  const MemberList nodes = context.Nodes();
  return absl::c_all_of(members.rows(), [&](const api::QueueMember& row) {
    const MemberList::Node* const node = nodes.Find(row.node());
    return row.membership() == "voter" && node != nullptr &&
           absl::c_linear_search(queue.members, node->record.node);
  });
}

bool HasRemovedThisNode(const Context& context, const cluster::Queue& queue) {
  // A replica is deleted only after the leader has confirmed its removal.
  if (!context.broker.ViewGroup(queue.group)) return true;
  const reports::Members members = MembersOf(context, queue, Planned::kIncluded);
  const std::string self = context.Nodes().NameOf(context.Self());
  return IsOfLeader(members) &&
         std::ranges::count(members.rows(), self, &api::QueueMember::node) == 0;
}

// Returns whether the group may not have done yet what the catalog says about the node. A command
// that is repeated after its timeout finds the catalog changed already.
bool LagsBehindCatalog(const Context& context, const cluster::Queue& queue,
                       const MemberList::Node& node) {
  if (!queue.has_moved) return false;
  const reports::Members members = MembersOf(context, queue);
  if (!IsOfLeader(members)) return true;
  const auto row = std::ranges::find(members.rows(), node.name, &api::QueueMember::node);
  if (!absl::c_linear_search(queue.members, node.record.node)) return row != members.rows().end();
  return row == members.rows().end() || row->membership() != "voter";
}

absl::Status AwaitMove(const Context& context, const cluster::Queue& queue, absl::Duration timeout,
                       absl::FunctionRef<bool(const Context&, const cluster::Queue&)> has_ended) {
  bool is_gone = false;
  const base::Polling polling{.within = std::min(timeout, context.time_left),
                              .every = kPlacementLookInterval};
  const bool is_over = context.PollUntil(polling, [&] {
    broker::QueuePointer now;
    is_gone = !context.FindQueue(queue.vhost, queue.name, &now).ok() || now->group != queue.group;
    return is_gone || has_ended(context, *now);
  });
  if (is_gone)
    return absl::NotFoundError(
        absl::StrCat("queue '", queue.name, "' was deleted during the move"));
  if (is_over) return absl::OkStatus();
  return absl::DeadlineExceededError(
      absl::StrCat("queue '", queue.name,
                   "' is still being moved, or has no leader; quorum_status shows its members"));
}

}  // namespace

// The leader knows the state of all members, another member only its own.
absl::Status ReportMembers(const Context& context, const Question& question, Report* report) {
  QueuePointer planned;  // Read first: the group follows it.
  if (question.has_vhost())
    context.FindQueue(question.vhost(), question.name(), &planned).IgnoreError();
  const auto view = context.broker.ViewGroup(cluster::GroupId(question.group()));
  if (!view || !view->core) return absl::OkStatus();
  const raft::Status& status = *view->core;
  const MemberList member_list = context.Nodes();
  reports::Members& members = *report->add_members();
  api::QueueMember& self = *members.add_rows();
  self.set_node(member_list.NameOf(status.id));
  self.set_state(std::string(RoleName(status.role.role)));
  self.set_membership(std::string(MembershipName(status.membership, status.id)));
  self.set_last(status.last.index.value());
  self.set_commit(status.hard_state.commit.value());
  self.set_snapshot(status.base.index.value());
  self.set_term(status.hard_state.term.value());
  for (const raft::PeerStatus& peer : status.peers) {
    if (peer.node == status.id) continue;
    api::QueueMember& row = *members.add_rows();
    row.set_node(member_list.NameOf(peer.node));
    // Members of idle queues send no messages, so this depends on the node only.
    row.set_state(member_list.IsUp(peer.node) ? "follower" : "noproc");
    row.set_membership(std::string(peer.progress.is_being_promoted
                                       ? "learner"
                                       : MembershipName(status.membership, peer.node)));
    row.set_last(peer.progress.match.value());
    row.set_term(status.hard_state.term.value());
  }
  if (planned == nullptr) return absl::OkStatus();
  for (const NodeId node : planned->members) {
    if (!status.membership.Contains(node)) members.add_rows()->set_node(member_list.NameOf(node));
  }
  return absl::OkStatus();
}

absl::Status TransferOwnLeadership(const Context& context, const Question& question,
                                   Report* report) {
  QueuePointer queue;
  WARREN_RETURN_IF_ERROR(context.FindQueue(question.vhost(), question.name(), &queue));
  const auto view = context.broker.ViewGroup(queue->group);
  if (!view || !view->leads) return absl::OkStatus();
  AddOutcome(context.broker.TransferLeadership(*queue, NodeId(question.member())), report);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<api::QueueMember>> ListMembers(const Context& context,
                                                          const std::string& vhost,
                                                          const std::string& name) {
  WARREN_ASSIGN_OR_RETURN(const QueuePointer queue, FindReplicatedQueue(context, vhost, name));
  const reports::Members members = MembersOf(context, *queue);
  if (!members.rows().empty()) return std::vector(members.rows().begin(), members.rows().end());
  return absl::UnavailableError(absl::StrCat("no member of queue '", name, "' answers"));
}

absl::Status ChangeMember(const Context& context, MemberChange change,
                          const api::ChangeMemberRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const QueuePointer queue,
                          FindReplicatedQueue(context, request.vhost(), request.queue()));
  MemberList::Node node;
  WARREN_RETURN_IF_ERROR(context.FindNode(request.member(), &node));
  if (change == MemberChange::kAdd && !node.is_up) {
    return absl::UnavailableError(
        absl::StrCat(node.name, " is down or cannot be reached from this node"));
  }
  const std::vector<NodeId> members = Changed(queue->members, change, node.record.node);
  if (members.empty()) return LastOne(*queue);
  if (members != queue->members) {
    WARREN_RETURN_IF_ERROR(context.broker.Submit(Placement(*queue, members)));
  } else if (!LagsBehindCatalog(context, *queue, node)) {
    return absl::OkStatus();
  }
  return AwaitMembers(context, *queue, kMemberTimeout);
}

absl::Status ChangeMembers(const Context& context, MemberChange change,
                           const api::ChangeMembersRequest& request,
                           absl::FunctionRef<bool(const api::ChangedQueue&)> done) {
  MemberList::Node node;
  WARREN_RETURN_IF_ERROR(context.FindNode(request.member(), &node));
  WARREN_ASSIGN_OR_RETURN(const std::vector<QueuePointer> queues,
                          SelectQueues(context, request.vhost_pattern(), request.queue_pattern()));
  std::vector<std::pair<QueuePointer, std::vector<NodeId>>> changes;
  std::vector<cluster::Step> steps;
  for (const QueuePointer& queue : queues) {
    std::vector<NodeId> members = Changed(queue->members, change, node.record.node);
    const bool changes_catalog = members != queue->members;
    if (changes_catalog && request.even_sizes_only() && queue->members.size() % 2 != 0) continue;
    if (!changes_catalog && !LagsBehindCatalog(context, *queue, node)) continue;
    if (changes_catalog && !members.empty()) steps.emplace_back(Placement(*queue, members));
    changes.emplace_back(queue, std::move(members));
  }
  WARREN_RETURN_IF_ERROR(SubmitSteps(context, std::move(steps)));
  absl::Status result;
  for (const auto& [queue, members] : changes) {
    const absl::Status followed =
        members.empty() ? LastOne(*queue) : AwaitMembers(context, *queue, kMemberTimeout);
    api::ChangedQueue row;
    row.set_vhost(queue->vhost);
    row.set_name(queue->name);
    row.set_size(static_cast<uint32_t>(std::max<size_t>(members.size(), 1)));
    row.set_result(followed.ok() ? "ok" : std::string(followed.message()));
    if (members.empty() || absl::IsDeadlineExceeded(followed)) result.Update(followed);
    if (!done(row)) break;
  }
  return result;
}

absl::Status TransferLeadership(const Context& context, const api::ChangeMemberRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const QueuePointer queue,
                          FindReplicatedQueue(context, request.vhost(), request.queue()));
  MemberList::Node node;
  WARREN_RETURN_IF_ERROR(context.FindNode(request.member(), &node));
  std::vector<NodeId> members = queue->members;
  const auto at = absl::c_find(members, node.record.node);
  if (at == members.end()) {
    return absl::FailedPreconditionError(absl::StrCat("queue '", queue->name, "' has no member on ",
                                                      node.name,
                                                      "; add one with add_member first"));
  }
  if (at != members.begin()) {  // Otherwise the leadership would soon return to the first member.
    std::iter_swap(members.begin(), at);
    WARREN_RETURN_IF_ERROR(context.broker.Submit(cluster::PlaceQueue{
        .group = queue->group, .members = members, .expected_members = queue->members}));
  }
  Question question;
  question.set_topic(Question::TRANSFER_LEADERSHIP);
  question.set_vhost(queue->vhost);
  question.set_name(queue->name);
  question.set_member(node.record.node.value());
  const ClusterReport report = context.AskAll(question);
  if (report.all.outcomes().empty()) {
    WARREN_RETURN_IF_ERROR(report.missing.Check(
        Absence::kChanging, absl::StrCat("the leader of queue '", queue->name, "' is unknown")));
  }
  absl::Status status =
      absl::UnavailableError(absl::StrCat("queue '", queue->name, "' has no leader"));
  for (const reports::Outcome& outcome : report.all.outcomes()) {
    if (!status.ok()) status = ToStatus(outcome);
  }
  return status;
}

absl::StatusOr<std::vector<api::NodeLoad>> Rebalance(const Context& context,
                                                     const api::RebalanceRequest& request) {
  const std::optional<cluster::QueueType> only = cluster::FindQueueType(request.type());
  if (!only && !request.type().empty() && request.type() != "all") {
    return absl::InvalidArgumentError(
        absl::StrCat("expected all, classic, quorum or stream, not '", request.type(), "'"));
  }
  WARREN_ASSIGN_OR_RETURN(const std::vector<QueuePointer> queues,
                          SelectQueues(context, request.vhost_pattern(), request.queue_pattern()));
  const MemberList member_list = context.Nodes();
  std::vector<NodeId> nodes;
  const replication::Connectivity disks = context.broker.node().connectivity();
  for (const MemberList::Node& node : member_list.nodes()) {
    if (disks.IsStalled(node.record.node)) continue;
    if (node.is_up && !node.record.drained) nodes.push_back(node.record.node);
  }
  std::map<cluster::QueueType, std::vector<cluster::Placement>> by_type;
  for (const QueuePointer& queue : queues)
    by_type[queue->type].push_back({.group = queue->group, .members = queue->members});
  std::map<NodeId, api::NodeLoad> loads;
  for (const NodeId node : nodes) loads.try_emplace(node);
  std::vector<cluster::Step> steps;
  for (auto& [type, placements] : by_type) {
    if (only.value_or(type) == type) EvenOut(nodes, &placements, &steps);
    for (const cluster::Placement& placement : placements) {
      api::NodeLoad& load = loads[placement.members.front()];
      if (cluster::TraitsOf(type).is_stream) {
        load.set_streams(load.streams() + 1);
      } else if (!cluster::TraitsOf(type).is_always_replicated) {
        load.set_mirrored_queues(load.mirrored_queues() + 1);
      } else {
        load.set_quorum_queues(load.quorum_queues() + 1);
      }
    }
  }
  WARREN_RETURN_IF_ERROR(SubmitSteps(context, std::move(steps)));
  std::vector<api::NodeLoad> rows;
  for (auto& [node, load] : loads) {
    load.set_node(member_list.NameOf(node));
    rows.push_back(std::move(load));
  }
  return rows;
}

absl::Status SubmitSteps(const Context& context, std::vector<cluster::Step> steps) {
  for (size_t begin = 0; begin < steps.size(); begin += kStepsMax) {
    const size_t end = std::min(steps.size(), begin + kStepsMax);
    const absl::Status status = context.broker.Submit(cluster::Batch{
        .steps = {std::make_move_iterator(steps.begin() + static_cast<ptrdiff_t>(begin)),
                  std::make_move_iterator(steps.begin() + static_cast<ptrdiff_t>(end))}});
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status AwaitMembers(const Context& context, const cluster::Queue& queue,
                          absl::Duration timeout) {
  return AwaitMove(context, queue, timeout, HasSettledMembers);
}

absl::Status AwaitOwnRemoval(const Context& context, const cluster::Queue& queue,
                             absl::Duration timeout) {
  return AwaitMove(context, queue, timeout, HasRemovedThisNode);
}

}  // namespace warren::operations
