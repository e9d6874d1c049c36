#include "chaos/cluster/nemesis.h"

#include <algorithm>

#include "chaos/cluster/world.h"
#include "chaos/nodes/decay.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"

namespace warren::cluster_sim {

using seed_runs::DrawAround;

Nemesis::Nemesis(World* world)
    : world_(world),
      rng_(world->timeline().MakeRng(node_sim::RngUse::kNemesis)),
      faults_(world->ground(), &world->nodes(), &rng_),
      worst_moment_(world, rng_.Fork(1)) {
  frail_ = NodeId(rng_.Between(1, world->setup().nodes));
}

void Nemesis::Start() {
  running_ = true;
  for (size_t i = 0; i < kFaults; ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if (world_->setup().Has(kind)) Schedule(kind);
  }
}

void Nemesis::Schedule(FaultKind kind) {
  world_->timeline().In(DrawAround(rng_, world_->setup().Every(kind)), 500, [this, kind] {
    if (!running_) return;
    Strike(kind);
    Schedule(kind);
  });
}

void Nemesis::OnProcessEnds(Node& node) { faults_.RestartLater(node); }

bool Nemesis::MayLose() const {
  return world_->setup().Has(FaultKind::kDecay) || world_->setup().Has(FaultKind::kLostLog);
}

void Nemesis::Strike(FaultKind kind) {
  ++world_->timeline().stats().faults[static_cast<size_t>(kind)];
  world_->timeline().Trace(
      [&] { return fmt::format("-- {} --", kFaultNames[static_cast<size_t>(kind)]); });
  switch (kind) {
    case FaultKind::kTransfer:
      return Transfer();
    case FaultKind::kMembers:
      return MoveGroup();
    case FaultKind::kReplace:
      return Replace();
    case FaultKind::kDecay:
      return Decay();
    case FaultKind::kLostLog:
      return LoseLog();
    case FaultKind::kRemoveGroup:
      return RemoveGroup();
    case FaultKind::kHungDisk:
      return faults_.Strike(node_sim::FaultKind::kHungDisk);
    case FaultKind::kClock:
      return StepClock();
    case FaultKind::kLateRequests:
      return faults_.Strike(node_sim::FaultKind::kLateRequests);
    default:
      return faults_.Strike(static_cast<node_sim::FaultKind>(kind));
  }
}

// Changes a clock by seconds. The clock of one node alternates between correct and 90 days ahead;
// the other nodes can always detect that. Sometimes all clocks are set at once.
void Nemesis::StepClock() {
  Node* const node = faults_.Pick();
  if (node == nullptr) return;
  const auto by = static_cast<int64_t>(rng_.Below(6000));
  if (by % 2 == 0) {
    faults_.StepAll();
    // Only after a restart of all nodes does a forgotten step count as age.
    if (world_->setup().Has(FaultKind::kCrash)) Strike(FaultKind::kBlackout);
    return;
  }
  if (node->id() != frail_ || world_->setup().nodes == 1) {
    return node->StepWall(absl::Milliseconds(by - 3000));
  }
  faults_.StepFar(*node);
}

// ---- Groups

void Nemesis::Transfer() {
  for (const auto& [id, info] : world_->groups()) {
    if (!rng_.OneIn(2)) continue;
    const World::Leader leader = world_->LeaderOf(id);
    if (leader.node == nullptr) continue;
    const raft::NodeSet& voters = leader.group->core()->membership().voters;
    if (voters.empty()) continue;
    const NodeId to = *(voters.begin() + static_cast<std::ptrdiff_t>(rng_.Below(voters.size())));
    leader.node->Do(leader.node->ShardOfGroup(id), [group = id, to](replication::Shard& shard) {
      if (replication::Group* found = shard.Find(group)) found->TransferLeadership(to);
    });
  }
}

void Nemesis::MoveGroup() {
  std::vector<GroupInfo*> groups;
  for (auto& [id, info] : world_->groups()) {
    if (info.is_ready && !info.is_being_removed) groups.push_back(&info);
  }
  if (groups.empty() || world_->placement().IsReplacing()) return;
  GroupInfo& info = *groups[rng_.Below(groups.size())];
  const std::vector<NodeId> nodes = world_->Peers();
  const size_t least = MayLose() || has_died_ ? 3 : 1;
  if (nodes.size() < least) return;
  const size_t size = rng_.OneIn(2) ? info.wanted.size() : rng_.Between(least, nodes.size());
  raft::NodeSet wanted;
  while (wanted.size() < std::min(size, nodes.size())) {
    wanted.Insert(nodes[rng_.Below(nodes.size())]);
  }
  info.wanted = wanted;
}

void Nemesis::Replace() {
  if (world_->placement().IsReplacing() || world_->nodes().size() > world_->setup().nodes + 3) {
    return;
  }
  const std::vector<NodeId> nodes = world_->Peers();
  Node& node = *world_->Find(nodes[rng_.Below(nodes.size())]);
  bool enough = !MayLose() && !has_died_;
  for (const auto& [id, info] : world_->groups()) {
    if (info.is_removed) continue;
    enough = enough && info.is_ready && info.wanted.size() >= 3;
  }
  enough = enough && world_->placement().IsSettled();
  if (!enough || rng_.OneIn(2)) return world_->placement().Decommission(node);
  has_died_ = true;
  world_->placement().ReplaceDead(node);
}

void Nemesis::RemoveGroup() {
  std::vector<GroupInfo*> groups;
  for (auto& [id, info] : world_->groups()) {
    if (info.is_ready && !info.is_being_removed) groups.push_back(&info);
  }
  if (groups.empty() || world_->groups().size() > 10) return;
  const GroupInfo& info = *groups[rng_.Below(groups.size())];
  GroupPlan plan = info.plan;
  plan.members = info.wanted;
  world_->RemoveGroup(info.id);
  world_->MakeGroup(plan);
}

// ---- Loss of synced data

void Nemesis::Decay() {
  Node* const node = world_->Find(frail_);
  if (node == nullptr || node->IsGone()) return;
  node->SetDamaged();
  const std::string done = node_sim::DamageDisk(node->disk(), rng_);
  world_->timeline().Trace([&] { return fmt::format("n{}: {}", node->id().value(), done); });
}

void Nemesis::LoseLog() {
  Node* const node = world_->Find(frail_);
  if (node == nullptr || node->IsGone()) return;
  if (rng_.OneIn(2) && worst_moment_.Begin(*node)) return;
  node->SetDamaged();
  node->Kill();
  node->LoseLog();
}

}  // namespace warren::cluster_sim
