// World: a simulated cluster.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "chaos/cluster/group_watch.h"
#include "chaos/cluster/message_book.h"
#include "chaos/cluster/nemesis.h"
#include "chaos/cluster/placement.h"
#include "chaos/cluster/requester.h"
#include "chaos/cluster/setup.h"
#include "chaos/cluster/timeline.h"
#include "chaos/cluster/workload.h"
#include "chaos/nodes/network.h"
#include "chaos/nodes/node.h"
#include "chaos/nodes/node_owner.h"

namespace warren::cluster_sim {

// The data of a queue for clients and faults.
struct GroupInfo {
  GroupId id;
  GroupPlan plan;
  raft::NodeSet wanted;    // The intended members (placement.h).
  raft::NodeSet members;   // The members according to the last leader.
  bool has_moved = false;  // Its members have changed since its creation.
  bool is_ready = false;   // It was created, and its leader has answered.
  bool is_removed = false;
  bool is_being_removed = false;
  uint64_t tries = 0;
};

// Contains all parts of a run, which uses a single thread: timeline, network, nodes, clients,
// faults and observers.
class World final : public node_sim::NodeOwner {
 public:
  World(const ClusterSetup& setup, Timeline::TraceSink trace);
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  ~World() override;

  const ClusterSetup& setup() const { return setup_; }
  node_sim::Node::Ground ground() {
    return {.setup = &setup_, .timeline = &timeline_, .network = &network_, .owner = this};
  }
  Timeline& timeline() { return timeline_; }
  node_sim::Network& network() { return network_; }
  GroupWatch& watch() { return watch_; }
  MessageBook& book(GroupId group) { return *books_.at(group); }
  Nemesis& nemesis() { return nemesis_; }
  Placement& placement() { return placement_; }
  Workload& workload() { return workload_; }
  Requester& requester() { return requester_; }

  // ---- Nodes

  // Includes retired nodes.
  const std::vector<std::unique_ptr<Node>>& nodes() const { return nodes_; }
  Node* Find(NodeId id);
  Node& AddNode();  // Creates a node with a new id and an empty disk, without starting it.
  void Retire(Node& node);
  std::vector<NodeId> Peers() const override;  // All nodes that are not retired.
  // Returns a random running node; null if there is none.
  Node* AnyUp(base::Rng& rng);

  // ---- Groups

  std::map<GroupId, GroupInfo>& groups() { return groups_; }
  GroupId MakeGroup(const GroupPlan& plan);
  void RemoveGroup(GroupId group);
  // Creates the group on its initial members that do not have it: they were down when it was
  // created elsewhere, or have lost their log. In a real cluster, broker::QueueReconciler does
  // this.
  void MakeWhereMissing(const GroupInfo& info);
  // The running member that leads in the latest term. Null: none.
  struct Leader {
    Node* node = nullptr;
    replication::Group* group = nullptr;
  };
  Leader LeaderOf(GroupId group);
  // Returns the members that are passed to sessions.
  std::vector<NodeId> MembersOf(const GroupInfo& info) const;

  // ---- NodeOwner

  std::unique_ptr<replication::StateMachine> MakeMachine(Node& node, replication::GroupKind kind,
                                                         replication::Group* group) override;
  void OnStarted(Node& node) override;
  void OnPass(Node& node, replication::Shard& shard) override;
  void OnProcessEnds(Node& node) override;
  void OnCannotOpen(Node& node) override;

  void CalmDown();

 private:
  GroupId NextGroup() const;
  void TryMake(GroupId group);
  static replication::GroupSpec SpecOf(const GroupInfo& info);
  void TryRemove(GroupId group);
  void AuditForEver();

  const ClusterSetup setup_;
  Timeline timeline_;
  base::Rng rng_;
  node_sim::Network network_;
  GroupWatch watch_;
  std::map<GroupId, std::unique_ptr<MessageBook>> books_;
  std::map<GroupId, GroupInfo> groups_;
  Workload workload_;
  Requester requester_;
  Nemesis nemesis_;
  Placement placement_;
  // Destroyed first, because the nodes use the members above.
  std::vector<std::unique_ptr<Node>> nodes_;
};

}  // namespace warren::cluster_sim
