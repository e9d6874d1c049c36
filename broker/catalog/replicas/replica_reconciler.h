// ReplicaReconciler: moves the replicas and leaders of groups to the right nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"

#include "cluster/catalog/records/records.h"
#include "replication/host/shard/shard.h"
#include "replication/liveness/matrix.h"

namespace warren::broker {

// Replicas: the catalog lists the nodes that should have a replica of each queue. The queue's
// leader adds and removes members of the group until they match, one at a time. New members start
// as learners. A removed member deletes its replica. A group in memory first moves to the disk.
//
// Leaders: the first member of a queue is its preferred leader. When a preferred leader returns
// after a failure, it gets its queues back after kSteadyAfter seconds without another failure.
//
// Partial partitions: if the network between two nodes is cut, clients of one node cannot use
// queues that the other node leads. So a leader transfers its group to a member that reaches more
// nodes, if there is one. The preferred leader gets the group back when it reaches as many nodes
// again.
//
// Groups that need a change, or whose queue has changed, are checked every second. All other groups
// are checked in turn: after this node's role in any group has changed, and otherwise rarely, to
// find missed changes.
//
// Thread safety: its shard only.
class ReplicaReconciler {
 public:
  // A node gets its groups back after it was available for this many seconds, at most kReturnedMax
  // groups per second.
  static constexpr uint32_t kSteadyAfter = 10;
  static constexpr size_t kReturnedMax = 50;
  // Maximum number of groups without known changes to check per second.
  static constexpr size_t kInTurnMax = 2000;
  // The same on average, while no role changes.
  static constexpr size_t kInTurnWhileIdleMax = 100;

  // Groups are transferred after another node has reached more nodes than this one for this many
  // consecutive seconds. A shorter difference is normal when a node starts or stops, because other
  // nodes notice it at different times.
  static constexpr uint32_t kNarrowAfter = 2;

  using FindFn = std::function<std::shared_ptr<const cluster::Queue>(replication::GroupId)>;
  using ReachFn = std::function<replication::Matrix()>;  // Returns which nodes reach each other.
  ReplicaReconciler(replication::Shard* shard, FindFn find, ReachFn reach)
      : shard_(shard), find_(std::move(find)), reach_(std::move(reach)) {}

  void Tick();  // Call once a second.
  // Call when the group's queue is new or its members have changed.
  void OnChanged(replication::GroupId group) { due_.insert(group); }
  // Sets the nodes in maintenance mode. They lead only groups that no other node can lead, and
  // still change the members of these.
  void SetDrained(std::vector<cluster::NodeId> drained) { drained_ = std::move(drained); }
  // Starts transferring all groups that other nodes can lead. Call repeatedly before the node
  // stops, until it returns 0: the number of such groups that this node still leads.
  size_t HandOver();

 private:
  using GroupIds = absl::btree_set<replication::GroupId>;

  std::shared_ptr<const cluster::Queue> FindReplicatedQueue(replication::GroupId id) const;
  bool IsDrained(cluster::NodeId node) const;
  void CompareReach();
  // Returns how many more nodes `node` reaches than this one; may be negative.
  int64_t Advantage(cluster::NodeId node) const;
  size_t TransferAll(absl::FunctionRef<bool(cluster::NodeId)> may_lead);
  bool IsHeldFor(cluster::NodeId home, replication::GroupId id) const;
  void CountSteady();
  void AddThoseInTurn();
  bool LookAt(replication::GroupId id);
  bool Reconcile(replication::Group& group, const cluster::Queue& queue);
  void GiveBack();

  replication::Shard* const shard_;
  const FindFn find_;
  const ReachFn reach_;
  std::vector<cluster::NodeId> drained_;
  GroupIds due_;                               // To be checked at the next tick.
  std::vector<replication::GroupId> in_turn_;  // The rest of the current round, in reverse order.
  size_t ticks_of_round_ = 0;                  // Since the last round began.
  uint64_t role_changes_ = 0;                  // Shard::role_changes() at that time.
  // Number of nodes that each node reaches.
  absl::flat_hash_map<cluster::NodeId, int64_t> breadths_;
  // Number of ticks for which another node has reached more nodes than this one.
  uint32_t narrow_ticks_ = 0;
  // Number of ticks for which each node could have led groups.
  absl::flat_hash_map<cluster::NodeId, uint32_t> steady_;
  // Groups led by this node, by their preferred leader.
  std::map<cluster::NodeId, GroupIds> held_;
};

}  // namespace warren::broker
