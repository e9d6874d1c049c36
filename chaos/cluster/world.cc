#include "chaos/cluster/world.h"

#include "chaos/cluster/watched_machine.h"
#include "fmt/format.h"
#include "replication/session/queue_replica.h"

namespace warren::cluster_sim {
namespace {

constexpr Duration kAuditEvery = Milliseconds(20);
constexpr absl::Duration kTimeout = absl::Seconds(2);
constexpr Duration kTryEvery = Milliseconds(2500);

}  // namespace

World::World(const ClusterSetup& setup, Timeline::TraceSink trace)
    : setup_(setup),
      timeline_(setup.seed, std::move(trace)),
      rng_(timeline_.MakeRng(node_sim::RngUse::kWorkload, 1)),
      network_(setup_.network, &timeline_),
      watch_(this),
      workload_(this),
      requester_(this),
      nemesis_(this),
      placement_(this) {
  for (size_t i = 0; i < setup_.nodes; ++i) AddNode();
  for (const auto& node : nodes_) node->Start();
  for (const GroupPlan& plan : setup_.groups) MakeGroup(plan);
  AuditForEver();
}

World::~World() = default;

// ---- Nodes

Node* World::Find(NodeId id) {
  for (const auto& node : nodes_) {
    if (node->id() == id) return node.get();
  }
  return nullptr;
}

std::vector<NodeId> World::Peers() const {
  std::vector<NodeId> peers;
  for (const auto& node : nodes_) {
    if (!node->IsGone()) peers.push_back(node->id());
  }
  return peers;
}

Node& World::AddNode() {
  nodes_.push_back(std::make_unique<Node>(NodeId(nodes_.size() + 1), ground()));
  const std::vector<NodeId> peers = Peers();
  network_.SetMembers({peers.begin(), peers.end()});
  for (const auto& node : nodes_) {
    if (node->IsUp()) node->SetPeers(peers);
  }
  return *nodes_.back();
}

void World::Retire(Node& node) {
  timeline_.Trace(
      [&] { return fmt::format("-- n{} is removed with its disk --", node.id().value()); });
  node.Discard();
  const std::vector<NodeId> peers = Peers();
  network_.SetMembers({peers.begin(), peers.end()});
  for (const auto& each : nodes_) {
    if (each->IsUp()) each->SetPeers(peers);
  }
}

Node* World::AnyUp(base::Rng& rng) {
  std::vector<Node*> up;
  for (const auto& node : nodes_) {
    if (node->IsUp()) up.push_back(node.get());
  }
  return up.empty() ? nullptr : up[rng.Below(up.size())];
}

std::unique_ptr<replication::StateMachine> World::MakeMachine(Node& node,
                                                              replication::GroupKind /*kind*/,
                                                              replication::Group* group) {
  return std::make_unique<WatchedMachine>(setup_.queues, node.id(), group, this);
}

// In a real cluster, broker::QueueReconciler does this, with the catalog's next group number.
void World::OnStarted(Node& node) { node.shard(0).SetFirstNewGroup(NextGroup()); }

void World::OnPass(Node& node, replication::Shard& shard) {
  shard.ForEachGroup([&](const replication::Group& group) { watch_.Look(node, group); });
}

void World::OnProcessEnds(Node& node) {
  // The removal of its groups may not be durable.
  watch_.OnForgot(node.id());
  workload_.OnProcessEnds(node);
  nemesis_.OnProcessEnds(node);
}

// An operator would replace such a node.
void World::OnCannotOpen(Node& node) { placement_.ReplaceDead(node); }

void World::AuditForEver() {
  for (const auto& node : nodes_) {
    if (!node->IsUp()) continue;
    for (ShardNo shard = 0; shard < node->shards(); ++shard) {
      node->shard(shard).ForEachGroup(
          [&](const replication::Group& group) { watch_.Audit(*node, group); });
    }
  }
  timeline_.In(kAuditEvery, 100, [this] { AuditForEver(); });
}

void World::CalmDown() {
  workload_.CalmDown();
  network_.Calm();
  network_.HealAll();
  // Nodes that cannot start are replaced, so the loop may add nodes.
  for (size_t i = 0; i < nodes_.size(); ++i) {
    Node& node = *nodes_[i];
    if (node.IsGone()) continue;
    node.CalmDown();
    node.Start();
  }
}

// ---- Groups

GroupId World::NextGroup() const {
  return GroupId(groups_.empty() ? 1 : groups_.rbegin()->first.value() + 1);
}

GroupId World::MakeGroup(const GroupPlan& plan) {
  const GroupId id = NextGroup();
  groups_.emplace(
      id, GroupInfo{.id = id, .plan = plan, .wanted = plan.members, .members = plan.members});
  books_.emplace(id, std::make_unique<MessageBook>(id, plan.is_strict, &timeline_));
  TryMake(id);
  return id;
}

// Like Node::DeclareQueue().
void World::TryMake(GroupId id) {
  GroupInfo& info = groups_.at(id);
  if (info.is_ready) return;
  timeline_.In(kTryEvery * setup_.slowness, 101, [this, id] { TryMake(id); });
  Node* const node = AnyUp(rng_);
  if (node == nullptr) return;
  replication::GroupSpec spec = SpecOf(info);
  const ShardNo shard = node->ShardOfGroup(id);
  node->Do(shard, [this, id, spec = std::move(spec)](replication::Shard& owner) {
    owner.CreateOnAll(
        spec, kTimeout * setup_.slowness, [this, id, &owner](const absl::Status& created) {
          if (!created.ok()) return;
          const GroupInfo& made = groups_.at(id);
          owner.Ask(id, MembersOf(made), queue::Configure{.config = made.plan.queue},
                    kTimeout * setup_.slowness, [this, id](const replication::Reply& reply) {
                      if (reply.code == absl::StatusCode::kOk) groups_.at(id).is_ready = true;
                    });
        });
  });
}

replication::GroupSpec World::SpecOf(const GroupInfo& info) {
  replication::GroupSpec spec;
  spec.group = info.id;
  spec.kind = replication::GroupKind::kQueue;
  spec.voters = info.plan.members;
  spec.state = replication::QueueReplica::InitialState(info.plan.queue);
  return spec;
}

void World::MakeWhereMissing(const GroupInfo& info) {
  if (info.has_moved) return;
  for (const NodeId member : info.plan.members) {
    Node& node = *Find(member);
    if (!node.IsUp() || node.IsPaused() || node.Find(info.id) != nullptr) continue;
    node.Do(node.ShardOfGroup(info.id), [spec = SpecOf(info)](replication::Shard& shard) {
      shard.CreateGroup(spec).IgnoreError();
    });
  }
}

void World::RemoveGroup(GroupId group) {
  GroupInfo& info = groups_.at(group);
  if (std::exchange(info.is_being_removed, true)) return;
  book(group).OnMayBeGone();
  TryRemove(group);
}

void World::TryRemove(GroupId id) {
  GroupInfo& info = groups_.at(id);
  if (info.is_removed) return;
  timeline_.In(kTryEvery, 102, [this, id] { TryRemove(id); });
  Node* const node = AnyUp(rng_);
  if (node == nullptr) return;
  node->Do(node->ShardOfGroup(id), [this, id](replication::Shard& owner) {
    owner.Ask(id, MembersOf(groups_.at(id)), queue::Remove{}, kTimeout * setup_.slowness,
              [this, id](const replication::Reply& reply) {
                const bool done = reply.code == absl::StatusCode::kOk ||
                                  reply.code == absl::StatusCode::kNotFound;
                if (done) groups_.at(id).is_removed = true;
              });
  });
}

World::Leader World::LeaderOf(GroupId id) {
  Leader leader;
  raft::Term term;
  for (const auto& node : nodes_) {
    if (!node->IsUp()) continue;
    replication::Group* const group = node->shard(node->ShardOfGroup(id)).Find(id);
    if (group == nullptr || group->core() == nullptr) continue;
    const raft::Core& core = *group->core();
    if (core.role().role != raft::Role::kLeader || core.term() < term) continue;
    term = core.term();
    leader = {.node = node.get(), .group = group};
  }
  return leader;
}

std::vector<NodeId> World::MembersOf(const GroupInfo& info) const {
  raft::NodeSet members = info.members;
  members.InsertAll(info.wanted);
  return {members.begin(), members.end()};
}

}  // namespace warren::cluster_sim
