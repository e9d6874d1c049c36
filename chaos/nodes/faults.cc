#include "chaos/nodes/faults.h"

#include <algorithm>

#include "chaos/nodes/decay.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"

namespace warren::node_sim {

using seed_runs::DrawBetween;

void Faults::Strike(FaultKind kind) {
  const bool concerns_links = kind >= FaultKind::kPartition && kind <= FaultKind::kStall;
  Node* const node = concerns_links ? nullptr : PickFor(kind);
  if (!concerns_links && node == nullptr) return;
  ++counts_[static_cast<size_t>(kind)];
  if (concerns_links) return StrikeLinks(kind);
  if (kind >= FaultKind::kSlowDisk && kind <= FaultKind::kFailedSync)
    return StrikeDisk(kind, *node);
  if (kind >= FaultKind::kBitFlip) return StrikeData(kind, *node);
  StrikeNode(kind, *node);
}

// ---- Machines

Node* Faults::Pick() {
  std::vector<Node*> nodes;
  for (const auto& node : nodes_) {
    if (node->IsUp() && !node->IsPaused()) nodes.push_back(node.get());
  }
  return nodes.empty() ? nullptr : nodes[rng_.Below(nodes.size())];
}

Node* Faults::PickFor(FaultKind kind) {
  if (kind < FaultKind::kClockFar) return Pick();
  const auto found = std::find_if(nodes_.begin(), nodes_.end(), [](const auto& node) {
    return node->id() == kFrailNode && node->IsUp() && !node->IsPaused();
  });
  if (found == nodes_.end()) return nullptr;
  return kind != FaultKind::kLostLog || CanLoseLog(**found) ? found->get() : nullptr;
}

// Returns whether all other replicas of the node's groups can vote. If one cannot, losing this log
// would leave a group of three without a majority that can vote.
bool Faults::CanLoseLog(Node& node) const {
  bool can_lose = true;
  const auto look = [&](const replication::Group& group) {
    const raft::NodeSet members = group.Members();
    for (const auto& other : nodes_) {
      if (other.get() == &node || !members.Contains(other->id())) continue;
      const replication::Group* const replica =
          other->IsUp() ? other->Find(group.group()) : nullptr;
      can_lose = can_lose && replica != nullptr && replica->core() != nullptr &&
                 !replica->core()->GetStatus().hard_state.amnesiac;
    }
  };
  for (ShardNo shard = 0; shard < node.shards(); ++shard) node.shard(shard).ForEachGroup(look);
  return can_lose;
}

void Faults::RestartLater(Node& node) {
  const Duration down = DrawBetween(rng_, Milliseconds(1), ground_.setup->downtime_max);
  ground_.timeline->In(down, 501, [&node, life = node.life()] {
    if (node.life() == life) node.Start();
  });
}

void Faults::StrikeNode(FaultKind kind, Node& node) {
  switch (kind) {
    case FaultKind::kCrash:
      if (!rng_.OneIn(6)) return node.Kill();
      for (const auto& each : nodes_) each->Kill();
      return;
    case FaultKind::kPowerLoss:
      return node.CutPower(rng_.OneIn(2) ? 0 : rng_.Between(1, 40));
    case FaultKind::kBlackout:
      for (const auto& each : nodes_) {
        if (each->IsUp()) each->CutPower(0);
      }
      return;
    case FaultKind::kClockStep:
      return node.StepWall(absl::Milliseconds(static_cast<int64_t>(rng_.Below(6000)) - 3000));
    case FaultKind::kClockAll:
      return StepAll();
    case FaultKind::kClockFar:
      return StepFar(node);
    default:
      node.Pause();
      ground_.timeline->In(DrawBetween(rng_, Milliseconds(50), Milliseconds(3500)), 502,
                           [&node, life = node.life()] {
                             if (node.life() == life) node.Resume();
                           });
  }
}

void Faults::StrikeDisk(FaultKind kind, Node& node) {
  switch (kind) {
    case FaultKind::kSlowDisk:
      node.SlowDown(DrawBetween(rng_, Milliseconds(10), Seconds(1)));
      break;
    case FaultKind::kHungDisk:
      return node.HangDisk(DrawBetween(rng_, Seconds(4), Seconds(20)));
    case FaultKind::kFullDisk:
      node.FillDisk(rng_.Below(ground_.setup->log.segment_bytes / 2));
      break;
    case FaultKind::kFailedRead:
      node.FailDisk(log::DiskOperation::kRead);
      break;
    case FaultKind::kFailedWrite:
      node.FailDisk(log::DiskOperation::kWrite);
      break;
    default:
      node.FailDisk(log::DiskOperation::kSync);
  }
  ground_.timeline->In(DrawBetween(rng_, Milliseconds(100), Seconds(4)), 507,
                       [&node] { node.RepairDisk(); });
}

void Faults::StrikeData(FaultKind kind, Node& node) {
  if (kind == FaultKind::kLostLog) {
    node.Kill();
    return node.LoseLog();
  }
  const auto damage =
      static_cast<Damage>(static_cast<size_t>(kind) - static_cast<size_t>(FaultKind::kBitFlip));
  node.SetDamaged();
  const std::string done = DamageDisk(node.disk(), rng_, damage);
  ground_.timeline->Trace([&] { return fmt::format("n{}: {}", node.id().value(), done); });
}

void Faults::StepFar(Node& node) {
  constexpr absl::Duration kFar = absl::Hours(24 * 90);
  node.StepWall(std::exchange(is_far_ahead_, !is_far_ahead_) ? -kFar : kFar);
}

// A node cannot distinguish a step during its downtime from a longer downtime.
void Faults::StepAll() {
  const auto runs = [](const auto& node) {
    return node->IsGone() || (node->IsUp() && !node->IsPaused());
  };
  if (!std::ranges::all_of(nodes_, runs)) return;
  const absl::Duration by = absl::Hours(rng_.OneIn(2) ? 1 : -1);
  for (const auto& node : nodes_) node->StepWall(by);
}

// ---- Links

std::vector<NodeId> Faults::Present() const {
  std::vector<NodeId> nodes;
  for (const auto& node : nodes_) {
    if (!node->IsGone()) nodes.push_back(node->id());
  }
  return nodes;
}

// Returns the links between two sides, in both directions. Bit n of `sides` is the side of node n.
Faults::Links Faults::LinksAcross(uint64_t sides) const {
  const std::vector<NodeId> nodes = Present();
  const auto side = [sides](NodeId node) { return sides >> (node.value() % 64) & 1; };
  Links links;
  for (const NodeId a : nodes) {
    for (const NodeId b : nodes) {
      if (side(a) != side(b)) links.emplace_back(a, b);
    }
  }
  return links;
}

void Faults::StrikeLinks(FaultKind kind) {
  const std::vector<NodeId> nodes = Present();
  if (nodes.size() < 2) return;
  if (kind == FaultKind::kLateRequests) {
    return ground_.network->DisturbRequests(DrawBetween(rng_, Milliseconds(500), Seconds(4)));
  }
  if (kind >= FaultKind::kPartial) return StrikePair(kind, nodes);
  Network& network = *ground_.network;
  const Duration lasts = DrawBetween(rng_, Milliseconds(100), Seconds(4));
  const NodeId from = nodes[rng_.Below(nodes.size())];
  const NodeId to = nodes[rng_.Below(nodes.size())];
  Links links;
  switch (kind) {
    case FaultKind::kPartition:
      links = LinksAcross(rng_.Next());
      break;
    case FaultKind::kOneWay:
      links.emplace_back(from, to);
      break;
    case FaultKind::kBreak: {
      const bool all = rng_.OneIn(2);
      const auto one = static_cast<StreamClass>(rng_.Below(replication::kStreamClasses));
      for (const StreamClass stream : replication::kAllStreamClasses) {
        if (all || stream == one) network.Break(from, to, stream);
      }
      return;
    }
    default:
      network.SetSlow(from, to,
                      DrawBetween(rng_, Milliseconds(10), ground_.setup->network.slow_max));
      ground_.timeline->In(lasts, 503,
                           [&network, from, to] { network.SetSlow(from, to, Duration(0)); });
      return;
  }
  Cut(links, lasts);
}

// Faults of one node, or between it and another one.
void Faults::StrikePair(FaultKind kind, const std::vector<NodeId>& nodes) {
  Network& network = *ground_.network;
  const uint64_t first = rng_.Below(nodes.size());
  const NodeId one = nodes[first];
  const NodeId other = nodes[(first + rng_.Between(1, nodes.size() - 1)) % nodes.size()];
  const Duration lasts = DrawBetween(rng_, Milliseconds(100), Seconds(4));
  if (kind == FaultKind::kPartial) return Cut({{one, other}, {other, one}}, lasts);
  Links links = LinksAcross(uint64_t{1} << (one.value() % 64));
  if (kind == FaultKind::kFlap) return Flap(links);
  if (kind == FaultKind::kMute) {
    std::erase_if(links, [one](const auto& link) { return link.first != one; });
    return Cut(links, lasts);
  }
  const auto stream = static_cast<StreamClass>(rng_.Below(replication::kStreamClasses));
  network.Stall(one, other, stream);
  ground_.timeline->In(lasts, 505,
                       [&network, one, other, stream] { network.EndStall(one, other, stream); });
}

void Faults::Flap(const Links& links) {
  Duration begin(0);
  for (uint64_t times = rng_.Between(2, 8); times > 0; --times) {
    const Duration lasts = DrawBetween(rng_, Milliseconds(50), Milliseconds(1500));
    ground_.timeline->In(begin, 506, [this, links, lasts] { Cut(links, lasts); });
    begin += lasts + DrawBetween(rng_, Milliseconds(50), Seconds(1));
  }
}

void Faults::Cut(const Links& links, Duration lasts) {
  Network& network = *ground_.network;
  for (const auto& [from, to] : links) network.Cut(from, to);
  ground_.timeline->In(lasts, 504, [&network, links] {
    for (const auto& [from, to] : links) network.Heal(from, to);
  });
}

}  // namespace warren::node_sim
