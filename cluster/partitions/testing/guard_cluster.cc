#include "cluster/partitions/testing/guard_cluster.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "base/check.h"

namespace warren::cluster::testing {
namespace {

constexpr absl::Duration kStep = absl::Milliseconds(100);

}  // namespace

GuardCluster::GuardCluster(const std::vector<std::string>& names, PartitionPolicy policy)
    : policy_(std::move(policy)), nodes_(names.size()) {
  for (size_t i = 0; i < names.size(); ++i) {
    nodes_[i].member = {.node = NodeId(i + 1), .name = names[i]};
    members_.push_back(nodes_[i].member);
    Start(names[i]);
  }
}

void GuardCluster::Cut(std::string_view a, std::string_view b) {
  cuts_.insert(std::minmax(Find(a).member.node, Find(b).member.node));
}

void GuardCluster::CutOff(std::string_view name) { Split({name}); }

void GuardCluster::Split(const std::vector<std::string_view>& side) {
  for (const std::string_view name : side) {
    for (const Member& other : members_) {
      if (std::find(side.begin(), side.end(), other.name) == side.end()) Cut(name, other.name);
    }
  }
}

void GuardCluster::Mend(std::string_view a, std::string_view b) {
  cuts_.erase(std::minmax(Find(a).member.node, Find(b).member.node));
}

void GuardCluster::Start(std::string_view name) {
  Node& node = Find(name);
  node.caught_up = {};
  node.guard =
      std::make_unique<PartitionGuard>(policy_, node.member.node, Incarnation(++node.life));
}

void GuardCluster::Pass(absl::Duration time) {
  for (const MonotonicTime end = now_ + time; now_ < end;) {
    now_ = now_ + kStep;
    for (Node& node : nodes_) {
      if (node.guard != nullptr) Observe(node);
    }
  }
}

void GuardCluster::Look(std::string_view name) { Observe(Find(name)); }

bool GuardCluster::AllServe() {
  return std::all_of(nodes_.begin(), nodes_.end(), [](const Node& node) {
    return node.guard != nullptr && node.guard->service_state() == ServiceState::kServing;
  });
}

void GuardCluster::DefineQueue(std::string_view home, std::string queue, uint64_t messages) {
  Node& node = Find(home);
  WARREN_CHECK(node.guard->service_state() == ServiceState::kProvisional);
  DeclareQueue declare;
  declare.vhost = "/";
  declare.name = std::move(queue);
  declare.members = {node.member.node};
  declare.home_incarnation = Incarnation(node.life);
  node.overlay.queues.push_back({.declare = std::move(declare), .messages = messages});
}

GuardCluster::Node& GuardCluster::Find(std::string_view name) {
  const auto found = std::find_if(nodes_.begin(), nodes_.end(),
                                  [name](const Node& node) { return node.member.name == name; });
  WARREN_CHECK(found != nodes_.end());
  return *found;
}

bool GuardCluster::Works(const Node& a, const Node& b) const {
  if (a.guard == nullptr || b.guard == nullptr) return false;
  return !cuts_.contains(std::minmax(a.member.node, b.member.node));
}

bool GuardCluster::HasMajority(const Node& node) const {
  const auto reached = std::count_if(nodes_.begin(), nodes_.end(),
                                     [&](const Node& other) { return Works(node, other); });
  return static_cast<size_t>(reached) > nodes_.size() / 2;
}

replication::MatrixRow GuardCluster::RowOf(const Node& node) {
  replication::MatrixRow row{.observer = node.member.node,
                             .incarnation = Incarnation(node.life),
                             .age = absl::ZeroDuration(),
                             .sees = {},
                             .holds_lease = HasMajority(node),
                             .shards_still_for = {}};
  for (const Node& other : nodes_) {
    if (&other == &node) continue;
    const bool works = Works(node, other);
    Link& link = links_[{node.member.node, other.member.node}];
    if (link.works != works) link = {.works = works, .since = now_};
    row.sees.push_back({.node = other.member.node, .reachable = works, .since = now_ - link.since});
  }
  return row;
}

// Keeps the last reports of nodes that are not reachable.
void GuardCluster::UpdateRows(Node& node) {
  for (const Node& other : nodes_) {
    if (!Works(node, other)) continue;
    const auto is_same = [&](const auto& row) { return row.observer == other.member.node; };
    const auto known = std::find_if(node.rows.begin(), node.rows.end(), is_same);
    if (known == node.rows.end()) {
      node.rows.push_back(RowOf(other));
    } else {
      *known = RowOf(other);
    }
  }
}

void GuardCluster::Observe(Node& node) {
  UpdateRows(node);
  const bool has_majority = HasMajority(node);
  if (has_majority) node.healing = healing_;
  const ServiceState before = node.guard->service_state();
  const Observation seen{.now = now_,
                         .matrix = node.rows,
                         .holds_lease = has_majority,
                         .members = members_,
                         .healing = node.healing,
                         .is_started = true,
                         .caught_up = node.caught_up,
                         .is_quiet = IsFenced(before),
                         .connections = node.connections,
                         .provisional = node.overlay.size(),
                         .seal = node.seal};
  const CatchUpNumber caught_up = node.caught_up;
  for (const Order& order : node.guard->Observe(seen)) Execute(node, order);
  const bool was_stopped = before == ServiceState::kHealing;
  const bool is_stopped = node.guard->service_state() == ServiceState::kHealing;
  if (was_stopped != is_stopped) {
    events_.push_back(absl::StrCat(node.member.name, is_stopped ? " stops" : " resumes"));
  }
  if (node.caught_up != caught_up) Observe(node);
}

void GuardCluster::Execute(Node& node, const Order& order) {
  ++orders_;
  if (const auto* propose = std::get_if<Propose>(&order)) return Apply(propose->entry);
  if (const auto* catch_up = std::get_if<CatchUp>(&order)) {
    node.caught_up = catch_up->number;
    return;
  }
  if (const auto* hand_over = std::get_if<HandOver>(&order)) {
    node.seal = {.round = hand_over->round, .is_loser = hand_over->is_loser};
    return Apply(HandOverOverlay{
        .round = hand_over->round, .node = node.member.node, .overlay = node.overlay});
  }
  if (std::holds_alternative<ChangeServiceState>(order)) return;
  if (std::holds_alternative<Settle>(order)) node.overlay = Overlay();
  node.seal.reset();
}

void GuardCluster::Apply(const HealingEntry& entry) {
  const queue::Time at(static_cast<uint64_t>(absl::ToInt64Microseconds(now_.SinceZero())));
  for (Step& step : healing_.Apply(entry, at, catalog_.state())) {
    std::vector<Change> changes;
    WARREN_CHECK(catalog_.Apply(ToCommand(std::move(step)), &changes).ok());
  }
}

}  // namespace warren::cluster::testing
