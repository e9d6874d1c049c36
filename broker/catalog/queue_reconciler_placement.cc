// QueueReconciler: chooses the nodes of new queues.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "broker/catalog/queue_reconciler.h"
#include "cluster/catalog/arguments.h"
#include "cluster/catalog/effective_config.h"
#include "cluster/catalog/mirroring.h"
#include "cluster/catalog/policies.h"

namespace warren::broker {

using cluster::NodeId;

namespace {

// Returns nullopt if the table has no locator with this name.
std::optional<bool> IsBalancing(const amqp::Table& table, std::string_view key) {
  const amqp::Value* const value = table.Find(key);
  const std::string* const name = value == nullptr ? nullptr : value->AsString();
  if (name == nullptr) return std::nullopt;
  if (*name == "client-local") return false;
  for (const char* const each : {"balanced", "least-leaders", "min-masters", "random"}) {
    if (*name == each) return true;
  }
  return std::nullopt;
}

// Returns whether the preferred leader should be the node with the fewest queues, instead of the
// node where the queue is declared. As in RabbitMQ, a policy overrides the argument.
std::optional<bool> WantsBalance(const cluster::DeclareQueue& command,
                                 const cluster::State& state) {
  const cluster::VhostContent* const vhost = state.FindVhost(command.vhost);
  cluster::QueueType type = cluster::QueueType::kClassic;
  if (vhost == nullptr || cluster::ResolveQueueType(command, *vhost->vhost, {}, &type))
    return std::nullopt;
  const auto match = [&](cluster::PolicyKind kind) {
    return cluster::MatchQueue(*vhost, kind, command.name, type, command.arguments);
  };
  const amqp::Table policy = cluster::EffectivePolicy(match(cluster::PolicyKind::kUser),
                                                      match(cluster::PolicyKind::kOperator));
  std::optional<bool> wanted = IsBalancing(policy, "queue-leader-locator");
  if (!wanted) wanted = IsBalancing(policy, "queue-master-locator");
  if (!wanted) wanted = IsBalancing(command.arguments, "x-queue-leader-locator");
  return wanted ? wanted : IsBalancing(command.arguments, "x-queue-master-locator");
}

}  // namespace

// Returns this node and, if the queue may be replicated, others; the catalog uses as many as the
// queue needs. Unavailable, drained and stalled nodes are selected only if
// there are not enough others: they will probably return soon, and then the queue has all its
// members.
std::vector<NodeId> QueueReconciler::Place(const cluster::DeclareQueue& command) const {
  const NodeId self = platform_.shard->self();
  const auto& members = platform_.catalog->catalog()->state().members();
  if (members.size() < 2 || command.exclusive) return {self};
  // A queue in memory is created on the declaring node, which knows its own incarnation.
  if (!command.durable && MirroringOf(command).value_or(cluster::Mirroring()).size == 1)
    return {self};
  std::vector<cluster::Place> places = Places();
  const bool balances = WantsBalance(command, platform_.catalog->catalog()->state())
                            .value_or(platform_.balances_homes);
  const auto works = [](const cluster::Place& place) { return place.is_open && !place.is_stalled; };
  const bool may_leave =
      balances || (platform_.shard->IsStalled(self) && std::ranges::any_of(places, works));
  const NodeId home = may_leave ? cluster::LeastBusyHome(self, places) : self;
  return PlaceAround(home, command, std::move(places),
                     platform_.catalog->catalog()->state().next_group().value());
}

// Returns nullopt also if the catalog will refuse the declaration.
std::optional<cluster::Mirroring> QueueReconciler::MirroringOf(
    const cluster::DeclareQueue& command) const {
  const cluster::State& state = platform_.catalog->catalog()->state();
  const cluster::VhostContent* const vhost = state.FindVhost(command.vhost);
  cluster::QueueType type = cluster::QueueType::kClassic;
  if (vhost == nullptr || cluster::ResolveQueueType(command, *vhost->vhost, {}, &type) ||
      cluster::TraitsOf(type).is_always_replicated)
    return std::nullopt;
  return cluster::MirroringOf(state, command.vhost, command.name);
}

// If the queue's policy names nodes, one of them replaces `home`.
std::vector<NodeId> QueueReconciler::PlaceAround(NodeId home, const cluster::DeclareQueue& command,
                                                 std::vector<cluster::Place> places,
                                                 uint64_t seed) const {
  const std::optional<cluster::Mirroring> mirroring = MirroringOf(command);
  const size_t size = mirroring ? mirroring->size : cluster::GroupSizeOf(command.arguments, {});
  if (mirroring) {
    const std::vector<NodeId> nodes =
        cluster::NamedNodes(*mirroring, platform_.catalog->catalog()->state());
    std::vector<cluster::Place> named;
    for (cluster::Place& place : places) {
      place.is_named = std::ranges::count(nodes, place.node) > 0;
      if (place.is_named) named.push_back(place);
    }
    if (std::ranges::count(nodes, home) == 0) home = cluster::LeastBusyHome(home, named);
  }
  return cluster::PlaceMembers(home, size, std::move(places), seed);
}

std::vector<cluster::Place> QueueReconciler::Places() const {
  std::vector<cluster::Place> places;
  for (const auto& [node, member] : platform_.catalog->catalog()->state().members()) {
    const auto load = loads_.find(node);
    const Load now = load == loads_.end() ? Load() : load->second;
    const bool is_self = node == platform_.shard->self();
    const bool is_up = is_self || (platform_.shard->Trusts(node) && !member->drained);
    places.push_back({.node = node,
                      .zone = member->zone,
                      .load = now.members,
                      .homes = now.homes,
                      .is_open = is_up,
                      .is_stalled = platform_.shard->IsStalled(node)});
  }
  return places;
}

void QueueReconciler::PlaceAll(std::vector<cluster::Step>* steps) const {
  std::vector<cluster::Place> places = Places();
  uint64_t seed = platform_.catalog->catalog()->state().next_group().value();
  for (cluster::Step& step : *steps) {
    auto* const command = std::get_if<cluster::DeclareQueue>(&step);
    if (command == nullptr) continue;
    const NodeId home = cluster::LeastBusyHome(platform_.shard->self(), places);
    command->members = PlaceAround(home, *command, places, seed++);
    for (cluster::Place& place : places) {
      place.homes += place.node == command->members.front() ? 1 : 0;
      place.load += static_cast<uint64_t>(std::ranges::count(command->members, place.node));
    }
  }
}

}  // namespace warren::broker
