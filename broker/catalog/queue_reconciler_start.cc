// QueueReconciler: compares queues and groups, at startup and later.
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/container/btree_set.h"

#include "broker/catalog/migrating_queues.h"
#include "broker/catalog/queue_reconciler.h"
#include "broker/catalog/queue_types.h"
#include "broker/catalog/stranded.h"
#include "broker/ports/group_kinds.h"
#include "replication/protocol/versions.h"

namespace warren::broker {

using cluster::GroupId;
using replication::Shard;
using replication::ShardNo;

namespace {

// The members are then read again, and the probe is repeated. Its answer needs only a round trip.
constexpr absl::Duration kProbeTimeout = absl::Seconds(10);

// The reconciler's own records are no proof: until a partition is healed, a queue that this node
// has declared alone hides the cluster's queue of the same name.
bool WasDeleted(const cluster::State& state, GroupId group) {
  return group >= cluster::kFirstQueueGroup && group < state.next_group() &&
         state.FindQueue(group) == nullptr;
}

}  // namespace

// The command changes nothing, but this node's catalog is up to date when it has been executed.
void QueueReconciler::Start() {
  starting_ = true;
  platform_.catalog->SubmitHere(
      cluster::ForgetGroups{.groups = {}}, [this](const cluster::Outcome& outcome) {
        outcome.error ? RetryStart(*outcome.error) : DropPreviousProcess();
      });
}

// The catalog has no leader, so there is no majority.
void QueueReconciler::RetryStart(const amqp::ReplyError& why) {
  logger_.Warning("catalog.unreachable", {{"why", why.text}});
  RunSoon([this] { Start(); });
}

// Deletes the exclusive queues and the queues in memory of this node's previous process.
void QueueReconciler::DropPreviousProcess() {
  const replication::NodeIdentity& self = platform_.node->identity();
  std::vector<cluster::Batch> redeclarations;
  for (const auto& [name, vhost] : platform_.catalog->catalog()->state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (!queue->is_temporary() || queue->members.front() != self.node) continue;
      if (auto again = RedeclarationOf(vhost, *queue, self.node, self.incarnation))
        redeclarations.push_back(*std::move(again));
    }
  }
  platform_.catalog->SubmitHere(
      cluster::DropOwner{
          .node = self.node, .incarnation = self.incarnation, .connection = std::nullopt},
      [this, redeclarations = std::move(redeclarations)](const cluster::Outcome& outcome) {
        if (outcome.error) return RetryStart(*outcome.error);
        is_current_ = true;
        // The groups that this node had before its start are in the catalog, or were deleted.
        platform_.shard->SetFirstNewGroup(platform_.catalog->catalog()->state().next_group());
        DropTransientExchanges();
        DropUnmovedQueues();
        for (const cluster::Batch& each : redeclarations)
          Redeclare(each, platform_.catalog, platform_.shard);
        CollectGroups();
      });
}

// Exchanges that are not durable are deleted when the last node restarts.
void QueueReconciler::DropTransientExchanges() {
  if (platform_.catalog->catalog()->state().members().size() > 1) return;
  for (const auto& [name, vhost] : platform_.catalog->catalog()->state().vhosts()) {
    for (const auto& [exchange, record] : vhost.exchanges) {
      if (record->durable) continue;
      platform_.catalog->SubmitHere(
          cluster::DeleteExchange{.vhost = name, .name = exchange, .if_unused = false}, nullptr);
    }
  }
}

// The previous process has ended before it had moved these queues from its memory to the disk. No
// other member has their messages, and clients must be able to declare them again.
void QueueReconciler::DropUnmovedQueues() {
  std::vector<GroupId> ended;
  for (const auto& [name, vhost] : platform_.catalog->catalog()->state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (queue->uses_disk && platform_.shard->WasRemoved(queue->group))
        ended.push_back(queue->group);
    }
  }
  for (const GroupId group : ended) DropIfUnmoved(group, {platform_.shard->self()});
}

// A restored directory may be older than the move, and then other members have the group. So the
// queue is deleted only when each member has answered that it has no replica.
void QueueReconciler::DropIfUnmoved(GroupId group, std::vector<cluster::NodeId> without_replica) {
  const QueuePointer* const found = platform_.catalog->catalog()->state().FindQueue(group);
  if (found == nullptr || !platform_.shard->WasRemoved(group)) return;
  const QueuePointer queue = *found;
  if (std::ranges::count(queue->members, platform_.shard->self()) == 0) return;
  const auto next = std::ranges::find_if(queue->members, [&without_replica](cluster::NodeId node) {
    return std::ranges::count(without_replica, node) == 0;
  });
  if (next == queue->members.end()) {
    return platform_.catalog->SubmitHere(
        cluster::DeleteQueue{.vhost = queue->vhost, .name = queue->name, .group = group}, nullptr);
  }
  const cluster::NodeId member = *next;
  platform_.shard->Ask(
      group, {member}, replication::GetMembers{.is_probe = true},
      kProbeTimeout * platform_.shard->timeout_factor(),
      [this, group, member, without_replica](const replication::Reply& reply) mutable {
        if (reply.code == absl::StatusCode::kOk) return;
        if (reply.code == absl::StatusCode::kNotFound) without_replica.push_back(member);
        DropIfUnmoved(group, std::move(without_replica));
      });
}

void QueueReconciler::CollectGroups() {
  if (shards_awaited_ > 0) return;
  shards_awaited_ = platform_.node->shards();
  for (ShardNo no = 0; no < platform_.node->shards(); ++no) {
    platform_.node->Post(no, [this](Shard& shard) {
      std::vector<Found> found;
      shard.ForEachGroup([&found](const replication::Group& group) {
        Found& each = found.emplace_back();
        each.group = group.group();
        each.is_empty = group.Members().empty();
        each.was_led = group.WasLed();
        each.config_version = group.request_version();
        const QueueMachineType* const type = FindTypeOf(group);
        if (type != nullptr && !IsCopy(type->kind)) each.config = type->config(*group.machine());
        each.is_behind = each.config.has_value() && IsReplaying(group);
      });
      RunSoon([this, found = std::move(found)]() mutable {
        std::move(found.begin(), found.end(), std::back_inserter(found_));
        if (--shards_awaited_ == 0) Compare();
      });
    });
  }
}

void QueueReconciler::Compare() {
  const auto& deleted = platform_.catalog->catalog()->state().groups_to_delete();
  absl::flat_hash_set<GroupId> here;
  std::vector<QueuePointer> missing;
  for (const Found& found : found_) {
    here.insert(found.group);
    if (found.group < cluster::kFirstQueueGroup || deleted.contains(found.group)) continue;
    const QueuePointer* queue = queues_.FindRecord(found.group);
    must_compare_again_ |=
        found.is_behind && queue != nullptr && IsResponsibleFor((*queue)->members);
    if (queue == nullptr) {
      HandleUnknown(found);
    } else if (IsOutdated(found, **queue) && IsResponsibleFor((*queue)->members)) {
      Configure(found.group, {});
    } else if (!found.was_led && (*queue)->members.size() > 1 && !(*queue)->has_moved &&
               IsResponsibleFor((*queue)->members)) {
      // The creation was interrupted, for example by a power failure: other members do not have the
      // group, so it cannot elect a leader.
      missing.push_back(*queue);
    }
  }
  found_ = {};
  queues_.ForEachRecord([&](const QueuePointer& queue) {
    if (here.contains(queue->group)) return;
    // A node has stopped between the deletions of the group and of the record.
    const bool was_deleted = queue->is_durable() && platform_.shard->WasRemoved(queue->group);
    if (queue->has_moved ? was_deleted : IsResponsibleFor(queue->members)) missing.push_back(queue);
  });
  std::sort(missing.begin(), missing.end(), [](const QueuePointer& a, const QueuePointer& b) {
    // Not in the order of the hash table, so that runs of the simulator are reproducible.
    return a->group < b->group;
  });
  const auto retry = [this](const cluster::Outcome& outcome) {
    must_compare_again_ |= outcome.error.has_value();
  };
  for (const QueuePointer& queue : missing) {
    if (queue->has_moved) {
      cluster::DeleteQueue command{queue->vhost, queue->name, queue->group};
      // This node cannot tell why the group was removed, so a standby must set its copy aside.
      command.is_unavailable =
          platform_.shard->protocol() >= replication::kProtocolUpgradingMachines;
      platform_.catalog->SubmitHere(command, retry);
    } else {
      Create(queue, Origin::kMissing);
    }
  }
  CheckOwners();
  for (const auto& [group, tombstone] : deleted) {
    if (IsResponsibleFor(tombstone.members)) DeleteGroup(tombstone);
  }
  FinishStart();
}

// A new leader can execute a removal whose sender has given up, and so never deletes the record. An
// ordinary deletion does not last from one search to the next.
bool QueueReconciler::HasInterruptedDeletion() {
  const auto before = std::exchange(half_deleted_, {});
  queues_.ForEachRecord([this](const QueuePointer& queue) {
    if (queue->is_durable() && platform_.shard->WasRemoved(queue->group))
      half_deleted_.insert(queue->group);
  });
  return std::ranges::any_of(before, [this](GroupId each) { return half_deleted_.contains(each); });
}

void QueueReconciler::CollectLeaderless() {
  leaderless_.resize(platform_.node->shards());
  stranded_.resize(platform_.node->shards());
  std::vector<cluster::NodeId> members = {platform_.shard->self()};
  for (const auto& [node, member] : platform_.catalog->catalog()->state().members()) {
    members.push_back(node);
  }
  for (ShardNo no = 0; no < platform_.node->shards(); ++no) {
    platform_.node->Post(no, [this, no, members](Shard& shard) {
      std::vector<GroupId> now = shard.GroupsWithoutLeader();
      std::vector<GroupId> stranded = now;
      std::erase_if(stranded, [&](GroupId id) { return !IsStranded(*shard.Find(id), members); });
      RunSoon([this, no, now = std::move(now), stranded = std::move(stranded)] {
        const std::vector<GroupId> before = std::exchange(leaderless_[no], now);
        std::vector<GroupId> both;
        std::ranges::set_intersection(before, now, std::back_inserter(both));
        CreateMissingReplicas(std::move(both));
        LogStranded(no, stranded);
      });
    });
  }
}

// A member that missed the creation of a group gets its replica from the leader. But the group may
// need this member to elect a leader, because another member has lost its log and cannot vote.
void QueueReconciler::CreateMissingReplicas(std::vector<GroupId> groups) {
  // The reverse: a late message can create a replica of a deleted queue on a node without a log.
  for (const GroupId group : groups) {
    if (queues_.FindRecord(group) != nullptr ||
        !WasDeleted(platform_.catalog->catalog()->state(), group))
      continue;
    platform_.node->Post(platform_.node->ShardOfGroup(group),
                         [group](Shard& shard) { shard.DeleteEmptyReplica(group); });
  }
  const auto may_create = [this](GroupId group) {
    const QueuePointer* const queue = queues_.FindRecord(group);
    return queue != nullptr && !(*queue)->has_moved && (*queue)->members.size() > 1 &&
           std::ranges::all_of((*queue)->members,
                               [this](auto member) { return platform_.shard->Trusts(member); });
  };
  if (platform_.catalog->is_alone() || std::ranges::none_of(groups, may_create)) return;
  // An outdated catalog could create replicas on former members, which would elect a second leader.
  // This command changes nothing, but the catalog is up to date when it has been executed.
  platform_.catalog->SubmitHere(
      cluster::ForgetGroups{.groups = {}},
      [this, may_create, groups = std::move(groups)](const cluster::Outcome& outcome) {
        if (outcome.error) return;
        for (const GroupId group : groups) {
          if (may_create(group)) Create(*queues_.FindRecord(group), Origin::kMissing);
        }
      });
}

// The catalog has no queue for the group.
void QueueReconciler::HandleUnknown(const Found& found) {
  const GroupId group = found.group;
  const cluster::State& state = platform_.catalog->catalog()->state();
  if (state.FindQueue(group) != nullptr) return;  // A namesake hides it; see WasDeleted().
  // The replica was created just before its queue was deleted.
  if (found.is_empty && WasDeleted(state, group)) {
    platform_.node->Post(platform_.node->ShardOfGroup(group),
                         [group](Shard& shard) { shard.DeleteEmptyReplica(group); });
  } else if (quarantined_.insert(group).second) {
    ++stats_.quarantined;
    logger_.Warning("queue.orphaned", {{"group", group.value()}});
  }
}

void QueueReconciler::CheckOwners() {
  absl::btree_set<cluster::ExclusiveOwner> owners;  // In order, as above.
  queues_.ForEachRecord([&](const QueuePointer& queue) {
    if (queue->owner && queue->owner->node == platform_.shard->self()) owners.insert(*queue->owner);
  });
  for (const cluster::ExclusiveOwner& owner : owners) platform_.check_owner(owner);
}

// Called when the missing queues were created.
void QueueReconciler::FinishStart() {
  if (!starting_ || !is_current_ || shards_awaited_ > 0 || queues_.creations() > 0) return;
  starting_ = false;
  started_ = true;
  logger_.Info("catalog.ready", {{"queues", queues_.records()},
                                 {"made", stats_.created},
                                 {"quarantined", stats_.quarantined}});
  platform_.started();
}

}  // namespace warren::broker
