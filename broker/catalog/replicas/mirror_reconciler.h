// MirrorReconciler: gives classic queues the members that their policies ask for.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"

#include "base/logging/logger.h"
#include "broker/catalog/catalog_host.h"
#include "cluster/placement/mirrors.h"
#include "cluster/placement/placement.h"
#include "replication/host/shard/shard.h"

namespace warren::broker {

// Runs on the node that leads the catalog, as a part of MemberReplacer. One policy can concern all
// queues of a cluster, so the queues take turns:
//
//    ask for the voters --> a member still copies the queue: ask again at the next tick
//            |------------> a member is missing: ask for the size; add it where there is room
//            +------------> there are too many members: remove some
//
// So a queue changes only while it has a leader, and loses a member only when the others have its
// messages. The catalog has all state that matters; a new leader of the catalog begins again.
//
// Thread safety: the catalog's shard only.
class MirrorReconciler {
 public:
  // Maximum number of queues that change at the same time, and of large ones among them.
  static constexpr size_t kChangingMax = 64;
  static constexpr size_t kLargeMax = 4;
  static constexpr uint64_t kLargeBytes = uint64_t{1} << 20;

  struct Platform {
    CatalogHost* catalog = nullptr;
    replication::Shard* shard = nullptr;
    base::Logger logger;
    // Called when a change of the queue's members is submitted.
    std::function<void(const cluster::Queue&, const std::vector<cluster::NodeId>&)> on_change;
  };
  explicit MirrorReconciler(Platform platform) : platform_(std::move(platform)) {}

  // Call once a second while this node leads the catalog: after a change of the catalog or of the
  // nodes, and unless IsIdle(). `places` are the nodes that accept members; `lost` must be
  // replaced.
  void Tick(std::vector<cluster::Place> places, std::vector<cluster::NodeId> lost);
  // Returns whether the last search has found no queue to change.
  bool IsIdle() const { return is_idle_ && turns_.empty(); }

 private:
  using GroupId = cluster::GroupId;
  using NodeIds = std::vector<cluster::NodeId>;
  struct Turn {
    bool is_busy = false;  // It waits for an answer of the queue or of the catalog.
    uint64_t bytes = 0;    // The size of the queue, while `receivers` copy it.
    NodeIds receivers = {};
  };

  const cluster::State& state() const { return platform_.catalog->catalog()->state(); }
  void FindQueues();
  cluster::MirrorGoal GoalOf(const cluster::Queue& queue) const;
  NodeIds WithAdded(const cluster::Queue& queue, const std::vector<cluster::Place>& places) const;
  NodeIds WithoutSurplus(const cluster::Queue& queue, const NodeIds& voters) const;
  bool IsOpen(cluster::NodeId node) const;
  bool AreReachable(const NodeIds& members) const;
  bool HasRoom(cluster::NodeId node, uint64_t bytes) const;

  using AnswerFn = void (MirrorReconciler::*)(const cluster::Queue&, const replication::Reply&);
  void Ask(GroupId group, replication::Question question, AnswerFn on_answer);
  void OnVoters(const cluster::Queue& queue, const replication::Reply& reply);
  void OnStats(const cluster::Queue& queue, const replication::Reply& reply);
  void WaitForRoom(const cluster::Queue& queue, uint64_t bytes, cluster::NodeId node);
  void Place(const cluster::Queue& queue, NodeIds members);
  void EndTurn(GroupId group) { turns_.erase(group); }

  const Platform platform_;
  std::vector<cluster::Place> places_;
  NodeIds lost_;
  std::vector<GroupId> next_;  // The queues that have not had their turn in this round.
  bool is_idle_ = true;
  absl::btree_map<GroupId, Turn> turns_;
  absl::flat_hash_map<GroupId, uint32_t> timeouts_;  // Number of unanswered questions.
  absl::flat_hash_set<GroupId> reported_;  // The queues for which queue.mirror_waits was logged.
};

}  // namespace warren::broker
