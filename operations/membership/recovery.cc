#include "operations/membership/recovery.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/status_macros.h"
#include "base/threads/poll.h"
#include "cluster/catalog/pattern.h"
#include "operations/membership/recovery_plan.h"
#include "operations/queues/replicas.h"
#include "replication/protocol/versions.h"

namespace warren::operations {
namespace {

using cluster::GroupId;
using cluster::NodeId;

constexpr base::Polling kAwaiting{.within = absl::Seconds(15), .every = absl::Milliseconds(200)};

absl::Status Refuse(const std::string& text) { return absl::FailedPreconditionError(text); }

bool IsAmong(const std::vector<NodeId>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

template <typename Id, typename Numbers>
std::vector<Id> IdsOf(const Numbers& numbers) {
  std::vector<Id> ids;
  for (const uint64_t number : numbers) ids.emplace_back(number);
  return ids;
}

// A node that has lost its disk keeps its name, but its old replicas are lost.
absl::Status RefuseRunning(const std::string& name) {
  return Refuse(absl::StrCat(name,
                             " is running; name only nodes that are down and permanently lost. If "
                             "it has lost its data and joined again, do not name it"));
}

// A learner may lack messages that the only voter has confirmed.
bool HasRunningVoter(const Context& context, const cluster::Queue& queue) {
  const auto members = ListMembers(context, queue.vhost, queue.name);
  return members.ok() && members->front().membership() == "voter";
}

api::ListStrandedRequest RequestFor(const MemberList& member_list,
                                    const std::vector<NodeId>& lost) {
  api::ListStrandedRequest request;
  for (const NodeId node : lost) request.add_lost(node.value());
  for (const MemberList::Node& node : member_list.nodes()) {
    if (!IsAmong(lost, node.record.node)) request.add_remaining(node.record.node.value());
  }
  return request;
}

class Recovery {
 public:
  explicit Recovery(const Context& context) : context_(context) {}

  // All unavailable nodes must be named as lost. If one returned later with its own log, it could
  // revert what was decided without it.
  absl::Status FindLost(const std::string& names, std::vector<NodeId>* lost) const {
    for (const auto& name : absl::StrSplit(names, absl::ByAnyChar(", "), absl::SkipEmpty())) {
      MemberList::Node node;
      const absl::Status found = context_.FindNode(std::string(name), &node);
      if (!found.ok()) return found;
      if (node.is_up) return RefuseRunning(node.name);
      lost->push_back(node.record.node);
    }
    const MemberList member_list = context_.Nodes();
    for (const MemberList::Node& node : member_list.nodes()) {
      if (node.is_up || IsAmong(*lost, node.record.node)) continue;
      return Refuse(absl::StrCat(node.name,
                                 " is down: start it, because it may have more data than the "
                                 "others, or name it as lost if it will never return"));
    }
    return absl::OkStatus();
  }

  // The first round finds the groups that seem stranded to some replica. The second one compares
  // all replicas of these groups.
  absl::Status MakePlan(const MemberList& member_list, const std::vector<NodeId>& lost,
                        RecoveryPlan* plan) const {
    api::ListStrandedRequest request = RequestFor(member_list, lost);
    if (absl::Status asked = AskAll(member_list, request, plan); !asked.ok()) return asked;
    for (const GroupId group : plan->Suspects()) request.add_groups(group.value());
    if (request.groups().empty()) return absl::OkStatus();
    *plan = RecoveryPlan(IdsOf<NodeId>(request.remaining()), lost.size());
    return AskAll(member_list, request, plan);
  }

  // Lets the awaited replicas finish their fetches without the lost nodes, and plans again.
  absl::Status EndFetches(const MemberList& member_list, const std::vector<NodeId>& lost,
                          const cluster::Pattern& names, RecoveryPlan* plan) const {
    for (const MemberList::Node& node : member_list.nodes()) {
      const NodeId id = node.record.node;
      if (id == context_.Self() || !node.is_up || plan->AwaitedFetches().empty() ||
          context_.broker.node().ProtocolOf(id) >= replication::kProtocolDamageCounts)
        continue;
      return Refuse(absl::StrCat("a replica has damaged entries, and ", node.name,
                                 " could not continue without them; upgrade that node first"));
    }
    absl::Status status;
    base::PollUntil(kAwaiting, [&] {
      RecoveryPlan::GroupsByNode fetches = plan->AwaitedFetches();
      if (fetches.empty()) return true;
      for (const auto& [node, groups] : plan->SourcesOf(fetches))
        fetches[node].insert(fetches[node].end(), groups.begin(), groups.end());
      for (const auto& [node, groups] : fetches) {
        api::GoOnAloneRequest request;
        for (const GroupId group : groups)
          (*request.mutable_end_fetches())[group.value()] = plan->AppliedByOthers(group, node);
        for (const NodeId gone : lost) request.add_lost(gone.value());
        Tell(node, request).IgnoreError();  // The next plan shows the result.
      }
      const RecoveryPlan earlier = std::exchange(*plan, {});
      status = MakePlan(member_list, lost, plan);
      plan->KeepAwaited(earlier);
      plan->Select(names);
      return !status.ok();
    });
    return status;
  }

  // For a request that has no rows.
  absl::Status Tell(NodeId node, const api::GoOnAloneRequest& request) const {
    if (node != context_.Self())
      return context_.host.Call(node, "RecoveryAdmin/GoOnAlone", request, kCommandTimeout).status;
    GoOnAlone(context_, request);
    return absl::OkStatus();
  }

  absl::Status AskAll(const MemberList& member_list, const api::ListStrandedRequest& request,
                      RecoveryPlan* plan) const {
    for (const NodeId node : IdsOf<NodeId>(request.remaining())) {
      std::vector<api::StrandedGroup> rows;
      const absl::Status asked = AskOne(node, request, &rows);
      if (!asked.ok()) {
        return Refuse(absl::StrCat(member_list.NameOf(node),
                                   " did not report its queues: ", asked.message()));
      }
      for (const api::StrandedGroup& row : rows) plan->Add(node, row);
    }
    return absl::OkStatus();
  }

  absl::Status AskOne(NodeId node, const api::ListStrandedRequest& request,
                      std::vector<api::StrandedGroup>* rows) const {
    if (node == context_.Self()) return StrandedHere(request, rows);
    const Host::Answer answer =
        context_.host.Call(node, "RecoveryAdmin/ListStranded", request, kCommandTimeout);
    for (const std::string& message : answer.messages) {
      if (!rows->emplace_back().ParseFromString(message)) return Refuse("its answer is invalid");
    }
    return answer.status;
  }

  // The catalog comes first, because it determines the members of the cluster, and so which nodes
  // may lead queues.
  absl::Status CarryOut(const MemberList& member_list, const std::vector<NodeId>& lost,
                        RecoveryPlan* plan) const {
    if (const auto why = plan->WhyCatalogWaits(member_list)) return Refuse("the catalog: " + *why);
    RecoveryPlan::Voters voters = plan->VotersToResume();
    const bool resumes_voters = !voters.empty();
    RecoveryPlan::Voters of_catalog;
    of_catalog.insert(voters.extract(broker::kCatalogGroup));
    WARREN_RETURN_IF_ERROR(Resume(of_catalog, plan));
    const NodeId catalog = plan->CatalogAt();
    if (!catalog.IsNone()) {
      for (const api::GoneOn& row : GoOn(catalog, {broker::kCatalogGroup}, lost)) {
        if (!row.error().empty()) return Refuse(absl::StrCat("the catalog: ", row.error()));
        if (row.has_stranded()) plan->Add(catalog, row.stranded());
      }
    }
    const auto queues = plan->QueuesByNode();
    if (lost.empty() ? !queues.empty() || resumes_voters : catalog.IsNone()) {
      const absl::Status forgotten = context_.broker.ForgetLost(lost);
      if (!forgotten.ok()) return forgotten;
    }
    for (const auto& [node, groups] : queues) {
      for (const api::GoneOn& row : GoOn(node, groups, {})) {
        if (!row.error().empty()) plan->Fail(GroupId(row.group()), row.error());
      }
    }
    // After ForgetLost(), because they may use positions again. A failure shows in the rows.
    Resume(voters, plan).IgnoreError();
    AwaitElections(member_list, lost, plan);
    return absl::OkStatus();
  }

  absl::Status Resume(const RecoveryPlan::Voters& voters, RecoveryPlan* plan) const {
    std::map<NodeId, api::GoOnAloneRequest> requests;
    for (const auto& [group, nodes] : voters) {
      for (const NodeId node : nodes) requests[node].add_resume_voting(group.value());
    }
    absl::Status result;
    for (const auto& [node, request] : requests) {
      const absl::Status status = Tell(node, request);
      if (status.ok()) continue;
      result = Refuse(absl::StrCat(context_.Nodes().NameOf(node), ": ", status.message()));
      for (const GroupId group : IdsOf<GroupId>(request.resume_voting()))
        plan->Fail(group, std::string(result.message()));
    }
    return result;
  }

  void AwaitElections(const MemberList& member_list, const std::vector<NodeId>& lost,
                      RecoveryPlan* plan) const {
    auto waiting = plan->VotersToResume();
    if (waiting.empty()) return;
    base::PollUntil(kAwaiting, [&] {
      api::ListStrandedRequest request = RequestFor(member_list, lost);
      for (const auto& [group, nodes] : waiting) request.add_groups(group.value());
      RecoveryPlan now;
      AskAll(member_list, request, &now).IgnoreError();  // Such a node is asked again.
      std::erase_if(waiting, [&now](const auto& each) { return now.HasLeader(each.first); });
      return waiting.empty();
    });
    for (const auto& [group, nodes] : waiting)
      plan->Fail(group, "it has not elected a leader in time; repeat the command without a node");
  }

  std::vector<api::GoneOn> GoOn(NodeId node, const std::vector<GroupId>& groups,
                                const std::vector<NodeId>& forget) const {
    if (node == context_.Self()) return GoOnHere(groups, forget);
    api::GoOnAloneRequest request;
    for (const GroupId group : groups) request.add_groups(group.value());
    for (const NodeId gone : forget) request.add_forget(gone.value());
    const Host::Answer answer =
        context_.host.Call(node, "RecoveryAdmin/GoOnAlone", request, kCommandTimeout);
    std::vector<api::GoneOn> rows;
    for (const std::string& message : answer.messages) {
      if (api::GoneOn row; row.ParseFromString(message)) rows.push_back(std::move(row));
    }
    for (size_t i = 0; !answer.status.ok() && i < groups.size(); ++i) {
      api::GoneOn& row = rows.emplace_back();
      row.set_group(groups[i].value());
      row.set_error(std::string(answer.status.message()));
    }
    return rows;
  }

  // ---- On the called node

  using Reports = std::map<GroupId, api::StrandedGroup>;

  absl::Status StrandedHere(const api::ListStrandedRequest& request,
                            std::vector<api::StrandedGroup>* list) const {
    const auto lost = IdsOf<NodeId>(request.lost());
    auto remaining = IdsOf<NodeId>(request.remaining());
    const MemberList member_list = context_.Nodes();
    for (const MemberList::Node& node : member_list.nodes()) {
      if (IsAmong(remaining, node.record.node)) continue;
      if (IsAmong(lost, node.record.node)) {
        if (node.is_up) return RefuseRunning(node.name);
      } else if (node.is_up) {
        return Refuse(absl::StrCat("it knows the running node ", node.name,
                                   ", which this node does not know; run the command there"));
      } else {
        remaining.push_back(node.record.node);  // The caller's catalog may be outdated.
      }
    }
    const auto ids = IdsOf<GroupId>(request.groups());
    const std::set<GroupId> groups(ids.begin(), ids.end());
    Reports rows;
    for (const broker::StrandedMember& member : context_.broker.ListStranded(remaining, groups)) {
      api::StrandedGroup& row = rows[member.group];
      if (member.group == broker::kCatalogGroup) row.set_type("catalog");
      row.set_is_amnesiac(member.is_amnesiac);
      if (member.is_empty) continue;
      row.mutable_member()->set_last_term(member.last.term.value());
      row.mutable_member()->set_last_index(member.last.index.value());
      row.mutable_member()->set_is_whole(member.is_whole);
      row.mutable_member()->set_has_failed(member.has_failed);
      row.mutable_member()->set_applied_max(member.applied_max.value());
      row.mutable_member()->set_given_up(member.given_up);
      row.mutable_member()->set_is_stranded(member.is_stranded);
      row.mutable_member()->set_leads(member.leads);
      for (const NodeId voter : member.voters) {
        row.mutable_member()->add_voters(voter.value());
        if (IsAmong(remaining, voter) &&
            std::ranges::count(request.remaining(), voter.value()) == 0)
          row.mutable_member()->set_has_unnamed_voter(true);
      }
      for (const NodeId voter : member.outgoing_voters)
        row.mutable_member()->add_outgoing_voters(voter.value());
    }
    for (const GroupId group : MovedHereWithoutReplica()) rows[group].set_lacks_replica(true);
    if (!groups.empty()) {
      std::erase_if(rows, [&groups](const auto& row) { return !groups.contains(row.first); });
    }
    AddQueues(lost, &rows);
    for (auto& [group, row] : rows) {
      row.set_group(group.value());
      list->push_back(std::move(row));
    }
    return absl::OkStatus();
  }

  std::set<GroupId> MovedHereWithoutReplica() const {
    std::set<GroupId> moved;
    context_.LookAtState([&](const cluster::State& state) {
      for (const auto& [vhost_name, vhost] : state.vhosts()) {
        for (const auto& [name, queue] : vhost.queues) {
          if (queue->has_moved && IsAmong(queue->members, context_.Self()))
            moved.insert(queue->group);
        }
      }
    });
    for (const broker::StrandedMember& member : context_.broker.ListStranded({}, moved)) {
      if (!member.is_empty) moved.erase(member.group);
    }
    return moved;
  }

  // Adds the names to `rows`, and rows for the queues of the lost nodes: the remaining members may
  // not know their groups yet.
  void AddQueues(const std::vector<NodeId>& lost, Reports* rows) const {
    const auto is_lost = [&lost](NodeId node) { return IsAmong(lost, node); };
    context_.LookAtState([&](const cluster::State& state) {
      for (const auto& [vhost_name, vhost] : state.vhosts()) {
        for (const auto& [name, queue] : vhost.queues) {
          const auto& members = queue->members;
          if (!rows->contains(queue->group) && std::ranges::none_of(members, is_lost)) continue;
          api::StrandedGroup& row = (*rows)[queue->group];
          row.set_group(queue->group.value());
          row.set_is_gone(std::ranges::all_of(members, is_lost));
          row.set_name(queue->name);
          row.set_vhost(queue->vhost);
          row.set_type(std::string(cluster::QueueTypeName(queue->type)));
        }
      }
    });
  }

  // The leader of the catalog may know more than any node before: the last entries may have been
  // committed without any remaining node knowing it.
  std::vector<api::GoneOn> GoOnHere(const std::vector<GroupId>& groups,
                                    const std::vector<NodeId>& forget) const {
    std::vector<absl::Status> results = context_.broker.GoOnAlone(groups);
    std::vector<api::GoneOn> rows;
    if (!forget.empty() && results.front().ok()) {
      Reports queues;
      AddQueues(forget, &queues);
      for (auto& [group, queue] : queues) rows.emplace_back().mutable_stranded()->Swap(&queue);
      results.front() = context_.broker.ForgetLost(forget);
    }
    for (size_t i = 0; i < groups.size(); ++i) {
      api::GoneOn& row = rows.emplace_back();
      row.set_group(groups[i].value());
      row.set_error(std::string(results[i].message()));
    }
    return rows;
  }

 private:
  const Context& context_;
};

}  // namespace

absl::StatusOr<std::vector<api::Recovered>> RecoverMajority(
    const Context& context, const api::RecoverMajorityRequest& request) {
  const Recovery recovery(context);
  std::vector<NodeId> lost;
  WARREN_RETURN_IF_ERROR(recovery.FindLost(request.lost(), &lost));
  WARREN_ASSIGN_OR_RETURN(const auto names, cluster::Pattern::Compile(request.queue_pattern()));
  const MemberList member_list = context.Nodes();
  RecoveryPlan plan;
  WARREN_RETURN_IF_ERROR(recovery.MakePlan(member_list, lost, &plan));
  plan.Select(*names);
  if (!request.for_good()) return plan.Rows(member_list, RecoveryPlan::Stage::kPlanned);
  WARREN_RETURN_IF_ERROR(recovery.EndFetches(member_list, lost, *names, &plan));
  WARREN_RETURN_IF_ERROR(recovery.CarryOut(member_list, lost, &plan));
  return plan.Rows(member_list, RecoveryPlan::Stage::kDone);
}

absl::Status ResumeVoting(const Context& context) {
  const MemberList member_list = context.Nodes();
  for (const MemberList::Node& node : member_list.nodes()) {
    if (node.is_up) continue;
    return Refuse(absl::StrCat(node.name,
                               " is down: start it, because it may have more data than the "
                               "others. If it is permanently lost, use recover_majority"));
  }
  if (context.broker.ResumeVoting() == 0) {
    return Refuse(
        "no replica on this node needs this; run the command on a node that has logged "
        "group.cannot_vote");
  }
  return absl::OkStatus();
}

std::set<GroupId> FindDependentOn(const Context& context, NodeId lost,
                                  const std::map<GroupId, broker::QueuePointer>& queues) {
  std::set<GroupId> dependent;
  const MemberList member_list = context.Nodes();
  api::ListStrandedRequest request = RequestFor(member_list, {lost});
  for (const auto& [group, queue] : queues) {
    dependent.insert(group);
    request.add_groups(group.value());
  }
  for (const MemberList::Node& node : member_list.nodes()) {
    std::vector<api::StrandedGroup> rows;
    if (dependent.empty() || !node.is_up ||
        !Recovery(context).AskOne(node.record.node, request, &rows).ok())
      continue;
    for (const api::StrandedGroup& row : rows) {
      const auto queue = queues.find(GroupId(row.group()));
      if (queue == queues.end() || !row.member().is_whole() || row.member().last_index() == 0)
        continue;
      // One of two members is always stranded without the other.
      const std::vector<NodeId>& members = queue->second->members;
      if (!row.member().is_stranded() || (members.size() == 2 && IsAmong(members, lost) &&
                                          HasRunningVoter(context, *queue->second)))
        dependent.erase(queue->first);
    }
  }
  return dependent;
}

absl::StatusOr<std::vector<api::StrandedGroup>> ListStranded(
    const Context& context, const api::ListStrandedRequest& request) {
  std::vector<api::StrandedGroup> rows;
  WARREN_RETURN_IF_ERROR(Recovery(context).StrandedHere(request, &rows));
  return rows;
}

std::vector<api::GoneOn> GoOnAlone(const Context& context, const api::GoOnAloneRequest& request) {
  for (const GroupId group : IdsOf<GroupId>(request.resume_voting()))
    context.broker.EndAmnesia(group);
  const api::ListStrandedRequest nodes = RequestFor(context.Nodes(), IdsOf<NodeId>(request.lost()));
  raft::NodeSet remaining;
  for (const uint64_t node : nodes.remaining()) remaining.Insert(NodeId(node));
  for (const auto& [group, applied] : request.end_fetches())
    context.broker.FetchOnlyFrom(GroupId(group), remaining, raft::Index(applied));
  if (request.groups().empty()) return {};
  return Recovery(context).GoOnHere(IdsOf<GroupId>(request.groups()),
                                    IdsOf<NodeId>(request.forget()));
}

}  // namespace warren::operations
