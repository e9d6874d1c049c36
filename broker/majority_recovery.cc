// Broker: recovery after the permanent loss of a majority.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/poll.h"
#include "broker/broker.h"
#include "broker/catalog/stranded.h"
#include "broker/messages/message_position.h"
#include "broker/settings/lost_nodes.h"

namespace warren::broker {
namespace {

using replication::Group;
using replication::GroupId;
using replication::NodeId;
using replication::Shard;
using replication::ShardNo;

// A group with one member elects it after an election timeout.
constexpr absl::Duration kLeadTimeout = absl::Seconds(10);
// Until the node accepts commands for the catalog again.
constexpr absl::Duration kForgetTimeout = absl::Seconds(20);

StrandedMember StrandedMemberOf(const Group& group, const std::vector<NodeId>& remaining) {
  const Group::LogSummary log = group.SummariseLog();
  const bool is_stranded = IsStranded(group, remaining);
  // Its repair waits for a lost member. That can only be removed when another member has caught up,
  // which may need the damaged entry.
  const bool awaits_lost = !is_stranded && !group.View().whole && group.group() != kCatalogGroup &&
                           std::ranges::any_of(group.Members(), [&remaining](NodeId node) {
                             return std::ranges::count(remaining, node) == 0;
                           });
  StrandedMember member{.group = group.group(),
                        .applied_max = log.applied_max,
                        .given_up = log.given_up,
                        .last = log.last,
                        .is_whole = group.IsRunning() && group.IsComplete() && !awaits_lost,
                        .has_failed = !group.View().fault.empty(),
                        .is_stranded = is_stranded,
                        .leads = group.leads() && !awaits_lost,
                        .is_empty = group.Members().empty()};
  const raft::Core* const core = group.core();
  if (core == nullptr) return member;
  const raft::Membership& members = core->membership();
  member.is_amnesiac = core->GetStatus().hard_state.amnesiac;
  member.voters.assign(members.voters.begin(), members.voters.end());
  member.outgoing_voters.assign(members.outgoing.begin(), members.outgoing.end());
  return member;
}

}  // namespace

std::vector<StrandedMember> Broker::ListStranded(const std::vector<NodeId>& remaining,
                                                 const std::set<GroupId>& also) {
  std::vector<StrandedMember> members;
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    node_->Do(shard, [&](Shard& owner) {
      owner.ForEachGroup([&](const Group& group) {
        StrandedMember member = StrandedMemberOf(group, remaining);
        const bool is_suspect = member.is_stranded || member.is_amnesiac || !member.is_whole ||
                                member.given_up > 0 ||
                                (group.durability() != replication::Durability::kInMemory &&
                                 !owner.Trusts(group.leader()));
        if (member.is_empty ? member.is_amnesiac : is_suspect || also.contains(member.group))
          members.push_back(std::move(member));
      });
    });
  }
  return members;
}

std::vector<absl::Status> Broker::GoOnAlone(const std::vector<GroupId>& groups) {
  std::vector<absl::Status> results;
  for (const GroupId id : groups) {
    raft::Outcome outcome = raft::Outcome::kRefused;
    bool has_other_leader = false;
    node_->Do(node_->ShardOfGroup(id), [&](Shard& shard) {
      Group* const group = shard.Find(id);
      if (group == nullptr) return;
      // The group may have elected a leader since its replicas were compared.
      const bool follows = !group->leader().IsNone() && shard.Trusts(group->leader());
      has_other_leader = follows && group->leader() != shard.self();
      if (!has_other_leader) outcome = follows ? raft::Outcome::kDone : group->GoOnAlone().outcome;
    });
    results.push_back(
        outcome == raft::Outcome::kDone
            ? absl::OkStatus()
            : absl::FailedPreconditionError(
                  has_other_leader
                      ? "it follows a leader, so it was not changed; if it has none, restart that "
                        "node and repeat the command"
                      : "its log is damaged, and there is no other member to repair it from"));
  }
  const auto all_lead = [&] {
    for (size_t i = 0; i < groups.size(); ++i) {
      const auto view = results[i].ok() ? ViewGroup(groups[i]) : std::nullopt;
      if (view && !view->leads) return false;
    }
    return true;
  };
  if (base::PollUntil({.within = kLeadTimeout}, all_lead)) return results;
  for (size_t i = 0; i < groups.size(); ++i) {
    const auto view = results[i].ok() ? ViewGroup(groups[i]) : std::nullopt;
    if (view && !view->leads)
      results[i] = absl::DeadlineExceededError("it has not become the leader in time");
  }
  return results;
}

size_t Broker::ResumeVoting() {
  size_t resumed = 0;
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    node_->Do(shard, [&resumed](Shard& owner) { resumed += owner.ResumeVoting(); });
  }
  return resumed;
}

void Broker::EndAmnesia(GroupId id) {
  node_->Do(node_->ShardOfGroup(id), [id](Shard& shard) {
    if (Group* const group = shard.Find(id)) group->EndAmnesia();
  });
}

void Broker::FetchOnlyFrom(GroupId id, const raft::NodeSet& nodes, raft::Index applied) {
  node_->Do(node_->ShardOfGroup(id), [&](Shard& shard) {
    if (Group* const group = shard.Find(id)) group->FetchOnlyFrom(nodes, applied);
  });
}

absl::Status Broker::ForgetLost(const std::vector<NodeId>& lost) {
  const auto submit = [this](const cluster::Command& command) {
    absl::Status status;
    base::PollUntil({.within = kForgetTimeout}, [&] {
      status = Submit(command);
      return status.ok();
    });
    return status;
  };
  std::vector<replication::PeerAddress> named;
  for (const auto& [member, is_up] : ListMembers()) {
    if (std::ranges::find(lost, member.node) != lost.end())
      named.push_back({.node = member.node, .name = member.name, .address = member.address});
  }
  // The record comes first, so that no crash leaves a removed node without it. It stops a node that
  // returns, but only once that node is no longer a member; see cluster::RecoveryWatch.
  if (!named.empty()) {
    cluster::PutGlobalParameter record;
    ReadCatalog(
        [&](const cluster::Catalog& catalog) { record = AddLostNodes(catalog.state(), named); });
    WARREN_RETURN_IF_ERROR(submit(record));
  }
  for (const NodeId node : lost) WARREN_RETURN_IF_ERROR(submit(cluster::RemoveMember{node}));
  // The queues may have lost their latest messages, and will use their positions again.
  const auto now = absl::ToUnixMicros(platform_.clock->WallNow());
  return Submit(cluster::PutGlobalParameter{
      {.name = kHistoryParameter, .value_json = absl::StrCat("\"", now, "\"")}});
}

}  // namespace warren::broker
