// Broker: recovery after the permanent loss of a majority.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "broker/await_until.h"
#include "broker/broker.h"
#include "broker/messages/message_position.h"
#include "raft/quorum.h"

namespace warren::broker {
namespace {

using replication::Group;
using replication::GroupId;
using replication::NodeId;
using replication::Shard;
using replication::ShardNo;

// A group with one member elects it after an election timeout.
constexpr absl::Duration kLeadPatience = absl::Seconds(10);
// Until the node accepts commands for the catalog again.
constexpr absl::Duration kForgetPatience = absl::Seconds(20);

// Returns whether the voters without `lost` are a majority.
bool LeavesMajority(const raft::NodeSet& voters, const std::vector<NodeId>& lost) {
  const auto is_left = [&lost](NodeId voter) {
    return std::find(lost.begin(), lost.end(), voter) == lost.end();
  };
  const auto left = static_cast<size_t>(std::count_if(voters.begin(), voters.end(), is_left));
  return voters.empty() || left >= raft::MajorityOf(voters.size());
}

// If the replica is still fetching entries, only its log knows the members.
bool IsStranded(const Group& group, const std::vector<NodeId>& lost) {
  if (group.leads() || group.durability() == replication::Durability::kInMemory) return false;
  if (group.core() == nullptr) return !LeavesMajority(group.Members(), lost);
  const raft::Membership& members = group.core()->membership();
  return !LeavesMajority(members.voters, lost) || !LeavesMajority(members.outgoing, lost);
}

}  // namespace

std::vector<StrandedMember> Broker::ListStranded(const std::vector<NodeId>& lost) {
  std::vector<StrandedMember> stranded;
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    node_->Do(shard, [&](Shard& owner) {
      owner.ForEachGroup([&](const Group& group) {
        if (!IsStranded(group, lost)) return;
        const raft::Core* const core = group.core();
        stranded.push_back({.group = group.group(),
                            .last = core == nullptr ? raft::EntryId() : core->last(),
                            .is_whole = core != nullptr});
      });
    });
  }
  return stranded;
}

std::vector<absl::Status> Broker::GoOnAlone(const std::vector<GroupId>& groups) {
  std::vector<absl::Status> results;
  for (const GroupId id : groups) {
    raft::Outcome outcome = raft::Outcome::kRefused;
    node_->Do(node_->ShardOfGroup(id), [&](Shard& shard) {
      Group* const group = shard.Find(id);
      if (group == nullptr) return;
      outcome = group->leads() ? raft::Outcome::kDone : group->GoOnAlone().outcome;
    });
    results.push_back(
        outcome == raft::Outcome::kDone
            ? absl::OkStatus()
            : absl::FailedPreconditionError(
                  "its log is damaged, and there is no other member to repair it from"));
  }
  const auto all_lead = [&] {
    for (size_t i = 0; i < groups.size(); ++i) {
      const auto view = results[i].ok() ? LookAtGroup(groups[i]) : std::nullopt;
      if (view && !view->leads) return false;
    }
    return true;
  };
  if (AwaitUntil(kLeadPatience, all_lead)) return results;
  for (size_t i = 0; i < groups.size(); ++i) {
    const auto view = results[i].ok() ? LookAtGroup(groups[i]) : std::nullopt;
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

absl::Status Broker::ForgetLost(const std::vector<NodeId>& lost) {
  for (const NodeId node : lost) {
    absl::Status forgotten;
    AwaitUntil(kForgetPatience, [&] {
      forgotten = Submit(cluster::RemoveMember{node});
      return forgotten.ok();
    });
    if (!forgotten.ok()) return forgotten;
  }
  // The queues may have lost their latest messages, and will use their positions again.
  const auto now = absl::ToUnixMicros(platform_.clock->WallNow());
  return Submit(cluster::PutGlobalParameter{
      {.name = kHistoryParameter, .value_json = absl::StrCat("\"", now, "\"")}});
}

}  // namespace warren::broker
