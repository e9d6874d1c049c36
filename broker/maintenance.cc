// Broker: maintenance mode, transfer of leaders, and removal of nodes.
#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"

#include "base/threads/poll.h"
#include "broker/broker.h"

namespace warren::broker {
namespace {

using replication::NodeId;
using replication::Shard;
using replication::ShardNo;

// An election among up-to-date members takes milliseconds. The leader cancels a transfer after an
// election timeout.
constexpr absl::Duration kTransferTimeout = absl::Seconds(5);
constexpr uint32_t kTransferFactorMax = 8;  // The caller waits for a minute.
// For one entry of the catalog.
constexpr absl::Duration kRemovalTimeout = absl::Seconds(3);

bool SeesDirectly(const replication::Matrix& matrix, NodeId observer, NodeId node) {
  return std::any_of(matrix.begin(), matrix.end(), [&](const replication::MatrixRow& row) {
    return row.observer == observer &&
           std::any_of(row.sees.begin(), row.sees.end(),
                       [node](const auto& peer) { return peer.node == node && peer.reachable; });
  });
}

// Returns the voters that would store a message now, except those on the nodes `leaving`.
// Requires: the group leads.
std::vector<NodeId> WorkingVoters(const replication::Group& group, const Shard& shard,
                                  const raft::NodeSet& leaving) {
  const raft::Status status = group.core()->GetStatus();
  std::vector<NodeId> working = {status.id};
  for (const raft::PeerStatus& peer : status.peers) {
    // The time of the last message is not relevant, because members of an idle group send none.
    const bool follows = peer.progress.state == raft::ProgressState::kReplicate &&
                         !peer.progress.amnesiac && !peer.progress.is_being_promoted;
    if (peer.node != status.id && follows && shard.Trusts(peer.node)) working.push_back(peer.node);
  }
  const raft::NodeSet stalled = group.stalled();
  std::erase_if(working, [&](NodeId node) {
    return leaving.Contains(node) || stalled.Contains(node) || !status.membership.IsVoter(node);
  });
  return working;
}

// Returns whether one of the voters reaches a majority directly. A leaving node may be their relay.
bool AreConnectedMajority(const std::vector<NodeId>& working, size_t voters,
                          const replication::Matrix& matrix) {
  return std::any_of(working.begin(), working.end(), [&](NodeId leader) {
    const auto reached = std::count_if(working.begin(), working.end(), [&](NodeId node) {
      return node == leader ||
             (SeesDirectly(matrix, leader, node) && SeesDirectly(matrix, node, leader));
    });
    return static_cast<size_t>(reached) > voters / 2;
  });
}

// For a queue with one replica. It may wait for its turn or for disk space.
bool AwaitsMirrors(const cluster::Queue& queue) {
  return queue.is_mirrored() && queue.target_group_size > 1 && !queue.set_aside;
}

}  // namespace

// Clients of this node continue to publish while other members take over, so queues that are led
// elsewhere remain available when this node stops.
bool Broker::HandOver(absl::Duration within) {
  const bool is_over = base::PollUntil({.within = within}, [this] {
    size_t led = 0;
    for (ShardNo shard = 0; shard < shards(); ++shard) {
      node_->Do(shard, [&](Shard&) { led += on(shard).HandOver(); });
    }
    return led == 0;
  });
  if (!is_over) logger_.Warning("broker.leaders_left", {{"waited", absl::FormatDuration(within)}});
  return is_over;
}

absl::Status Broker::SetDrained(bool drained, absl::Duration within) {
  for (const MemberView& member : ListMembers()) {
    if (member.record.node != node_->identity().node) continue;
    const absl::Status said =
        Submit(cluster::MarkMember{.node = member.record.node, .drained = drained});
    if (!said.ok() || !drained) return said;
    if (HandOver(within)) return absl::OkStatus();
    return absl::DeadlineExceededError(
        "this node is still the leader of some queues, because their other members are not up to "
        "date");
  }
  return absl::OkStatus();  // The node is not clustered, so no other node can take over.
}

std::vector<CriticalGroup> Broker::ListCritical(NodeId without) {
  std::vector<CriticalGroup> critical;
  if (without == node_->identity().node && !node_->HoldsLease()) {
    critical.push_back(
        {.group = kCatalogGroup, .queue = nullptr, .why = CriticalGroup::Why::kNoMajority});
  }
  // A drained node has been told that it can stop.
  raft::NodeSet leaving = {without};
  bool can_mirror = false;
  for (const MemberView& member : ListMembers()) {
    if (member.record.drained) leaving.Insert(member.record.node);
    can_mirror = can_mirror || !leaving.Contains(member.record.node);
  }
  const replication::Matrix matrix = node_->Reachability();
  std::vector<replication::GroupId> led;
  std::set<replication::GroupId> alone;
  for (ShardNo no = 0; no < shards(); ++no) {
    node_->Do(no, [&](Shard& shard) {
      on(no).AddTo(&critical, without);
      shard.ForEachGroup([&](const replication::Group& group) {
        if (!group.leads()) return;
        const raft::Membership& members = group.core()->membership();
        const raft::NodeSet& voters = members.voters;
        if (!voters.Contains(without)) return;
        // A group with a single replica is meant to stop with its node, unless it is being copied.
        const bool is_alone = voters.size() == 1 && members.learners.empty();
        if (is_alone && can_mirror) alone.insert(group.group());
        if (is_alone) return;
        if (AreConnectedMajority(WorkingVoters(group, shard, leaving), voters.size(), matrix))
          return;
        led.push_back(group.group());
      });
    });
  }
  topology()->ForEachVhost([&](const VhostView& vhost) {
    vhost.ForEachQueue([&](const QueuePointer& queue) {
      if (AwaitsMirrors(*queue) && alone.contains(queue->group)) led.push_back(queue->group);
    });
  });
  if (led.empty()) return critical;
  ReadCatalog([&](const cluster::Catalog& catalog) {
    for (const replication::GroupId group : led) {
      const QueuePointer* const queue = catalog.state().FindQueue(group);
      if (queue == nullptr && group != kCatalogGroup) continue;  // The queue was deleted.
      critical.push_back({.group = group, .queue = queue == nullptr ? nullptr : *queue});
    }
  });
  return critical;
}

absl::Status Broker::TransferLeadership(const cluster::Queue& queue, NodeId to) {
  raft::Outcome outcome = raft::Outcome::kNotLeader;
  NodeId leader;
  absl::Duration timeout;
  const auto ask = [&](Shard& shard) {
    replication::Group* const group = shard.Find(queue.group);
    leader = group == nullptr || group->core() == nullptr ? NodeId() : group->core()->leader();
    timeout = kTransferTimeout * std::min(shard.timeout_factor(), kTransferFactorMax);
    if (group == nullptr || !group->leads()) {
      outcome = raft::Outcome::kNotLeader;
    } else if (to == shard.self()) {
      outcome = raft::Outcome::kDone;
    } else {
      // A transfer blocks publishers, so it is not started if the target is unreachable.
      outcome = shard.Trusts(to) ? group->TransferLeadership(to).outcome : raft::Outcome::kRefused;
    }
  };
  node_->Do(node_->ShardOfGroup(queue.group), ask);
  if (outcome == raft::Outcome::kNotLeader) {
    return absl::FailedPreconditionError(
        absl::StrCat("queue '", queue.name, "': this node is not its leader"));
  }
  if (outcome != raft::Outcome::kDone) {
    return absl::FailedPreconditionError(
        absl::StrCat("queue '", queue.name,
                     "' has no running member on that node that could become its leader"));
  }
  if (to == node_->identity().node) return absl::OkStatus();
  // A member that was just added ignores the request until it has applied its own promotion and may
  // vote. The leader then cancels the transfer, so it is requested again.
  // If a third member wins the election, it hands over to the first member of the queue.
  const bool is_over = base::PollUntil({.within = timeout}, [&] {
    node_->Do(node_->ShardOfGroup(queue.group), ask);
    return leader == to;
  });
  if (is_over) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("that member of queue '", queue.name,
                                             "' did not catch up and take over in time"));
}

absl::Status Broker::RemoveLeavingNode(NodeId leaver) {
  enum class Part : uint8_t { kUnknown, kHas, kHasNone } part = Part::kUnknown;
  const auto look = [&](Shard& shard) {
    part = Part::kUnknown;
    replication::Group* const group = shard.Find(kCatalogGroup);
    if (group == nullptr || !group->leads()) return;
    core_->members().SetLeaver(leaver);
    const raft::NodeSet members = group->Members();
    const bool has = std::find(members.begin(), members.end(), leaver) != members.end();
    part = has ? Part::kHas : Part::kHasNone;
    if (has) group->RemoveMember(leaver);  // Refused while a change is pending.
  };
  base::PollUntil({.within = kRemovalTimeout}, [&] {
    node_->Do(core_->catalog().shard(), look);
    return part != Part::kHas;
  });
  absl::Status status;
  if (part == Part::kHasNone) {
    status = Submit(cluster::RemoveMember{leaver});
  } else {
    status = part == Part::kHas
                 ? absl::UnavailableError("the other nodes did not confirm the removal in time")
                 : absl::FailedPreconditionError("this node is not the catalog's leader");
  }
  node_->Do(core_->catalog().shard(), [this](Shard&) { core_->members().SetLeaver(NodeId()); });
  return status;
}

}  // namespace warren::broker
