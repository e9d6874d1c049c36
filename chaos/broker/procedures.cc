#include "chaos/broker/procedures.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "broker/catalog/stranded.h"
#include "broker/messages/message_position.h"
#include "broker/messages/restart_salt.h"
#include "chaos/seed_runs/draw.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "fmt/format.h"

namespace warren::broker_sim {
namespace {

using replication::Group;
using replication::GroupId;

constexpr Duration kProcedureStepMax = Seconds(90);
constexpr Duration kProcedureLookEvery = Milliseconds(100);

std::vector<cluster::Shared<cluster::Queue>> DurableQueuesIn(const cluster::State& state) {
  std::vector<cluster::Shared<cluster::Queue>> queues;
  for (const auto& [name, vhost] : state.vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (queue->durability() == cluster::Durability::kOnDisk) queues.push_back(queue);
    }
  }
  return queues;
}

// A replica without members was created by a message, and has received nothing yet.
const Group* ReplicaOn(Node& node, GroupId id) {
  const Group* const group = node.IsUp() ? node.Find(id) : nullptr;
  return group == nullptr || group->Members().empty() ? nullptr : group;
}

}  // namespace

Procedure ForSingleNode(Procedure procedure) {
  if (procedure == Procedure::kRestoreOldRole) return procedure;
  const bool keeps_cluster = procedure >= Procedure::kRecoverMajority;
  return keeps_cluster && procedure != Procedure::kNewCluster ? Procedure::kRestoreCluster
                                                              : Procedure::kNewCluster;
}

Procedures::Procedures(World* world, base::Rng* rng, Hooks hooks)
    : world_(*world), rng_(*rng), hooks_(std::move(hooks)) {}

bool Procedures::Run(Procedure procedure) {
  world_.timeline().Trace([&] { return fmt::format("-- {} --", NameOf(procedure)); });
  world_.SuspendFaults();
  const bool is_done = AwaitRedundancy() && RunSteps(procedure) && AwaitRedundancy();
  world_.timeline().Trace([] { return "-- the procedure has ended --"; });
  world_.ResumeFaults();
  return is_done;
}

bool Procedures::RunSteps(Procedure procedure) {
  const size_t nodes = world_.nodes().size();
  switch (procedure) {
    case Procedure::kRecoverMajority:
    case Procedure::kLostNodesReturn:
      return RecoverMajority(procedure);
    case Procedure::kRecoverQueues:
      return RecoverWithoutNames();
    case Procedure::kRestoreNode:
    case Procedure::kRestoreCluster:
    case Procedure::kRestoreOldRole:
      return Restore(procedure);
    case Procedure::kNewCluster:
      world_.set_admits_users(false);
      Destroy(DrawPositions(nodes));
      stopped_.clear();
      return world_.Form();
    case Procedure::kHealPartition:
      CutOffANode();
      return true;
    default:
      return ReplaceNode(procedure);
  }
}

// ---- One node

bool Procedures::ReplaceNode(Procedure procedure) {
  const Positions positions = DrawPositions(1);
  if (procedure == Procedure::kResetNode && !Evacuate(At(positions[0]).id())) return false;
  const std::vector<NodeId> lost = Destroy(positions);
  if (!Wait(Seconds(1), Seconds(4))) return false;
  if (procedure != Procedure::kEmptyDisk) return Forget(lost) && Join(positions);
  return Replace(positions, lost);
}

// The empty nodes take the places of the lost members.
bool Procedures::Replace(const Positions& positions, const std::vector<NodeId>& lost) {
  const auto replace = [&]() -> std::string {
    for (size_t i = 0; i < lost.size(); ++i) {
      if (!Catalog().members().contains(lost[i])) continue;
      Member().Submit(cluster::RemoveMember{lost[i], RecordOf(At(positions[i]).id())}, nullptr);
      return fmt::format("n{} is still a member", lost[i].value());
    }
    return "";
  };
  return Await(replace) && Join(positions);
}

// Like operations::NodeEvacuation. A drained node gets no new replicas.
bool Procedures::Evacuate(NodeId node) {
  return Await([&]() -> std::string {
    cluster::Batch batch;
    if (!Catalog().members().at(node)->drained)
      batch.steps.emplace_back(cluster::MarkMember{.node = node, .drained = true});
    for (const auto& queue : DurableQueuesIn(Catalog())) {
      std::vector<NodeId> others = queue->members;
      if (std::erase(others, node) == 0 || others.empty()) continue;
      batch.steps.emplace_back(cluster::PlaceQueue{.group = queue->group, .members = others});
    }
    if (batch.steps.empty()) return "";
    Member().Submit(std::move(batch), nullptr);
    return "the node still has replicas";
  });
}

void Procedures::CutOffANode() {
  const NodeId alone = At(DrawPositions(1)[0]).id();
  world_.network().EndCalm();
  for (const auto& node : world_.nodes()) {
    world_.network().Cut(alone, node->id());
    world_.network().Cut(node->id(), alone);
  }
  Wait(Seconds(4), Seconds(8));
  world_.network().HealAll();
}

// ---- Most nodes

// Like operations::RecoverMajority().
bool Procedures::RecoverMajority(Procedure procedure) {
  Positions others = DrawPositions(world_.nodes().size());
  const auto majority = static_cast<ptrdiff_t>(raft::MajorityOf(others.size()));
  const Positions survivors(others.begin() + majority, others.end());
  others.erase(others.begin() + majority, others.end());
  Stop(survivors);
  if (!Wait(Seconds(1), Seconds(4))) return false;
  const std::vector<NodeId> lost = Destroy(others);
  for (const size_t position : survivors) stopped_.erase(position);
  const auto recover_catalog = [this]() -> std::string {
    return GoOnAlone(broker::kCatalogGroup) ? "" : "the catalog has no leader";
  };
  // As in RabbitMQ, a queue that is being deleted confirms messages.
  world_.set_admits_users(false);
  if (!Wait(Seconds(2), Seconds(3)) || !Await(recover_catalog) || !Forget(lost)) return false;
  world_.set_admits_users(true);
  BeginHistory();
  if (!Await([this] { return RecoverQueues(); }) || !Join(others)) return false;
  return procedure != Procedure::kLostNodesReturn || LetLostNodesReturn(others);
}

bool Procedures::RecoverWithoutNames() {
  WARREN_CHECK(world_.nodes().size() >= 5);
  const Positions drawn = DrawPositions(3);
  const Positions empty = {drawn[1], drawn[2]};
  Stop({drawn[0]});
  if (!Wait(Seconds(2), Seconds(5))) return false;
  const std::vector<NodeId> lost = Destroy(empty);
  stopped_.erase(drawn[0]);
  if (!Replace(empty, lost) || !Wait(Seconds(3), Seconds(5))) return false;
  BeginHistory();
  return Await([this] { return RecoverQueues(); });
}

// Until a cluster::RecoveryWatch reaches the recovered nodes, the old ones are a working cluster.
// A superseded node has no clients and no link to another site, so it is stopped here.
bool Procedures::LetLostNodesReturn(const Positions& lost) {
  const auto exchange = [&](const char* event) {
    world_.timeline().Trace([event] { return fmt::format("-- the lost nodes {} --", event); });
    hooks_.on_loss();
    Stop(DrawPositions(world_.nodes().size()));
    for (const size_t position : lost) {
      world_.ExchangeMachine(position);
      stopped_.erase(position);
    }
  };
  if (!AwaitRedundancy() || !Wait(Seconds(0), Seconds(4))) return false;
  exchange("return");
  if (!Wait(Seconds(3), Seconds(12))) return false;
  exchange("are superseded");
  stopped_.clear();
  return true;
}

// Like Broker::ForgetLost().
void Procedures::BeginHistory() {
  const std::string now = fmt::format("\"{}\"", world_.timeline().simulated().count());
  Member().Submit(
      cluster::PutGlobalParameter{{.name = broker::kHistoryParameter, .value_json = now}}, nullptr);
}

// Chooses a replica like operations::RecoveryPlan. Returns whether the group has a leader.
bool Procedures::GoOnAlone(GroupId id) {
  const auto rank = [](const Group& group) {
    const raft::EntryId last = group.core() == nullptr ? raft::EntryId() : group.core()->last();
    return std::tuple(group.core() != nullptr, last.term, last.index);
  };
  std::vector<NodeId> remaining;
  Node* best = nullptr;
  for (const auto& node : world_.nodes()) {
    remaining.push_back(node->id());
    const Group* const group = ReplicaOn(*node, id);
    if (group == nullptr) continue;
    if (group->leads()) return true;
    if (best == nullptr || rank(*group) > rank(*best->Find(id))) best = node.get();
  }
  if (best == nullptr || !broker::IsStranded(*best->Find(id), remaining)) return false;
  if (!recovered_.insert(id).second) return false;
  best->Do(best->ShardOfGroup(id), [id](Shard& shard) {
    if (Group* const group = shard.Find(id)) group->GoOnAlone();
  });
  return false;
}

std::string Procedures::RecoverQueues() {
  std::string missing;
  for (const auto& queue : DurableQueuesIn(Catalog())) {
    if (GoOnAlone(queue->group)) continue;
    missing = fmt::format("queue {} has no leader", queue->name);
    const auto has_replica = [&](const auto& node) { return ReplicaOn(*node, queue->group); };
    // recover_majority tells the operator to delete such a queue.
    if (queue->has_moved && std::ranges::none_of(world_.nodes(), has_replica))
      Member().Submit(cluster::DeleteQueue{queue->vhost, queue->name, queue->group}, nullptr);
  }
  return missing;
}

// ---- Data directories

bool Procedures::Restore(Procedure procedure) {
  const bool is_whole = procedure != Procedure::kRestoreNode;
  const Positions positions = DrawPositions(is_whole ? world_.nodes().size() : 1);
  const bool has_mqtt = std::ranges::any_of(DurableQueuesIn(Catalog()), [](const auto& queue) {
    return queue->name == cluster::kMqttStateStream;
  });
  std::vector<Node::Directory> saved;
  for (const size_t position : positions) saved.push_back(At(position).SaveDirectory());
  if (!AwaitRedundancy() || (procedure == Procedure::kRestoreOldRole && !hooks_.promote()) ||
      !Wait(Seconds(1), Seconds(5)))
    return false;
  hooks_.on_loss();
  Stop(positions);
  // The other nodes elect leaders meanwhile. The restored one would vote for an outdated replica.
  if (!Wait(Seconds(is_whole ? 0 : 3), Seconds(4))) return false;
  for (size_t i = 0; i < positions.size(); ++i) {
    Node& node = At(positions[i]);
    if (!is_whole) {
      // The others refuse the node until its starts have made up for the earlier incarnation.
      saved[i].incarnation = node.incarnation();
      node.SetDamaged();
    }
    node.RestoreDirectory(std::move(saved[i]));
  }
  world_.SetLostData();
  stopped_.clear();
  return !is_whole || !has_mqtt || RenewRestoreSalt();
}

// Like a real node that has noticed the restore, before it serves clients.
bool Procedures::RenewRestoreSalt() {
  const cluster::GlobalParameter salt{
      .name = broker::kRestoreSaltParameter,
      .value_json = fmt::format("\"{}\"", world_.timeline().simulated().count())};
  world_.set_admits_users(false);
  const bool is_renewed = Await([&]() -> std::string {
    const bool all_have_it = std::ranges::all_of(world_.nodes(), [&](const auto& node) {
      const auto process = world_.ProcessOn(node->id());
      const auto* const found =
          process == nullptr ? nullptr
                             : process->core().publisher().Get()->FindGlobalParameter(salt.name);
      return found != nullptr && found->value_json == salt.value_json;
    });
    if (all_have_it) return "";
    if (const auto process = world_.AnyReady(rng_))
      process->Submit(cluster::PutGlobalParameter{salt}, nullptr);
    return "a node lacks the new salt";
  });
  world_.set_admits_users(true);
  return is_renewed;
}

// ---- Steps

Procedures::Positions Procedures::DrawPositions(size_t count) {
  Positions all(world_.nodes().size());
  std::iota(all.begin(), all.end(), size_t{0});
  for (size_t i = 0; i < count; ++i) std::swap(all[i], all[i + rng_.Below(all.size() - i)]);
  all.resize(count);
  return all;
}

void Procedures::Stop(const Positions& positions) {
  for (const size_t position : positions) {
    stopped_.insert(position);
    At(position).Kill();
  }
}

std::vector<NodeId> Procedures::Destroy(const Positions& positions) {
  hooks_.on_loss();
  Stop(positions);
  world_.SetLostData();
  std::vector<NodeId> lost;
  for (const size_t position : positions) {
    lost.push_back(At(position).id());
    world_.ReplaceMachine(position);
  }
  return lost;
}

bool Procedures::Forget(const std::vector<NodeId>& lost) {
  return Await([&]() -> std::string {
    for (const NodeId node : lost) {
      if (!Catalog().members().contains(node)) continue;
      Member().Submit(cluster::RemoveMember{node}, nullptr);
      return fmt::format("n{} is still a member", node.value());
    }
    return "";
  });
}

// Like server::JoinService.
bool Procedures::Join(const Positions& positions) {
  return Await([&]() -> std::string {
    for (const size_t position : positions) {
      const NodeId node = At(position).id();
      if (Catalog().members().contains(node)) continue;
      Member().Submit(cluster::PutMember{RecordOf(node)}, nullptr);
      return fmt::format("n{} is not a member", node.value());
    }
    stopped_.clear();
    return "";
  });
}

BrokerProcess& Procedures::Member() const {
  BrokerProcess* best = nullptr;
  for (const auto& node : world_.nodes()) {
    BrokerProcess* const process = world_.ProcessOn(node->id()).get();
    if (process == nullptr || process->core().catalog().catalog() == nullptr) continue;
    if (best == nullptr || process->core().catalog().applied() > best->core().catalog().applied())
      best = process;
  }
  WARREN_CHECK(best != nullptr);
  return *best;
}

bool Procedures::AwaitRedundancy() {
  return Await([this]() -> std::string {
    for (const auto& node : world_.nodes()) {
      const auto process = world_.ProcessOn(node->id());
      if (process == nullptr || process->core().catalog().own_definitions().size == 0) continue;
      if (!world_.setup().partitions.Heals()) world_.Merge();
      return fmt::format("n{} has its own definitions", node->id().value());
    }
    return WhyNotRedundant();
  });
}

std::string Procedures::WhyNotRedundant() const {
  std::vector<NodeId> nodes;
  for (const auto& node : world_.nodes()) {
    const auto process = world_.ProcessOn(node->id());
    if (process == nullptr || !process->IsReady())
      return fmt::format("n{} does not serve clients", node->id().value());
    nodes.push_back(node->id());
  }
  if (const std::string why = WhyIncomplete(broker::kCatalogGroup, nodes); !why.empty())
    return "the catalog " + why;
  for (const auto& queue : DurableQueuesIn(Catalog())) {
    const bool lacks_members =
        queue->is_movable() &&
        queue->members.size() < std::min<size_t>({queue->target_group_size, nodes.size(), 3});
    const std::string why =
        lacks_members ? "has too few members" : WhyIncomplete(queue->group, queue->members);
    if (!why.empty()) return fmt::format("queue {} {}", queue->name, why);
  }
  return "";
}

std::string Procedures::WhyIncomplete(GroupId id, const std::vector<NodeId>& members) const {
  bool has_leader = false;
  for (const auto& node : world_.nodes()) {
    if (std::ranges::count(members, node->id()) == 0) continue;
    const Group* const group = ReplicaOn(*node, id);
    const bool votes = group != nullptr && group->IsComplete() &&
                       !group->core()->GetStatus().hard_state.amnesiac &&
                       group->core()->membership().IsVoter(node->id());
    if (!votes || group->Members().size() != members.size())
      return fmt::format("has no settled replica on n{}", node->id().value());
    has_leader = has_leader || group->leads();
  }
  return has_leader ? "" : "has no leader";
}

bool Procedures::Await(absl::FunctionRef<std::string()> what_is_missing) {
  node_sim::Timeline& timeline = world_.timeline();
  for (const Time end = timeline.now() + kProcedureStepMax; timeline.verdict().IsClean();) {
    for (size_t position = 0; position < world_.nodes().size(); ++position) {
      if (!stopped_.contains(position)) At(position).Start();
    }
    std::string missing = what_is_missing();
    if (missing.empty()) return true;
    if (timeline.now() >= end) timeline.Violated("ProceduresSucceed", std::move(missing));
    timeline.Run(kProcedureLookEvery);
  }
  return false;
}

bool Procedures::Wait(Duration low, Duration high) {
  const Time end = world_.timeline().now() + seed_runs::DrawBetween(rng_, low, high);
  return Await([&]() -> std::string { return world_.timeline().now() < end ? "time" : ""; });
}

}  // namespace warren::broker_sim
