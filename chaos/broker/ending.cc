#include "chaos/broker/ending.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "chaos/broker/world.h"
#include "cluster/catalog/codec/codec.h"
#include "fmt/format.h"

namespace warren::broker_sim {
namespace {

// Commands to the catalog have a timeout of 30 seconds.
constexpr Duration kTimeout = Seconds(45);
constexpr Duration kLookEvery = Milliseconds(50);  // The checks take longer than most events.

template <typename Visit>
void ForEachQueue(const cluster::State& state, Visit visit) {
  for (const auto& [name, vhost] : state.vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) visit(*queue);
  }
}

// Returns whether the group has only two voters, of which the one that is not `damaged` can vote.
bool HasSoundPartner(World& world, const node_sim::Node& damaged, raft::GroupId id) {
  return std::ranges::any_of(world.nodes(), [&](const auto& node) {
    const replication::Group* const group = node->IsDamaged() ? nullptr : node->Find(id);
    if (group == nullptr || group->core() == nullptr) return false;
    const raft::Membership& members = group->core()->membership();
    return members.AllVoters() == raft::NodeSet{node->id(), damaged.id()} &&
           !group->core()->GetStatus().hard_state.amnesiac;
  });
}

void ResumeSafeVoting(World& world, const node_sim::Node& node, replication::Shard& shard) {
  for (const raft::GroupId id : shard.GroupsWithoutLeader()) {
    if (!node.IsDamaged() || HasSoundPartner(world, node, id)) shard.Find(id)->ResumeVoting();
  }
}

// Returns null if the queue has no leader.
const queue::Machine* MachineOfLeader(const World& world, const cluster::Queue& queue) {
  for (const auto& node : world.nodes()) {
    const replication::Group* const group = node->Find(queue.group);
    if (group != nullptr && group->leads())
      return &static_cast<const replication::QueueReplica*>(group->machine())->machine();
  }
  return nullptr;
}

}  // namespace

bool Ending::Await(std::string_view rule, std::string (Ending::*what_is_missing)() const) {
  node_sim::Timeline& timeline = world_->timeline();
  std::string missing;
  size_t owed = world_->ledger().owed().size();
  for (Time end = timeline.now() + kTimeout; timeline.now() < end;) {
    // A consumer with a small prefetch on a slow network needs minutes to drain its queue.
    const size_t owed_before = std::exchange(owed, world_->ledger().owed().size());
    if (are_users_finished_ && owed < owed_before) end = timeline.now() + kTimeout;
    missing = AbsentNode();
    if (missing.empty()) missing = (this->*what_is_missing)();
    if (missing.empty()) return true;
    ResumeVoting();
    timeline.Run(kLookEvery);
    if (!timeline.verdict().IsClean()) return false;
  }
  timeline.Violated(std::string(rule),
                    fmt::format("after {} s {}", kTimeout.count() / 1'000'000, missing));
  return false;
}

// Follows docs/clusters.md: if a node has lost data and another node logs group.cannot_vote, the
// operator runs resume_voting on the latter. In a group with two voters, only the former logs it.
void Ending::ResumeVoting() {
  const auto& nodes = world_->nodes();
  const auto is_damaged = [](const auto& node) { return node->IsDamaged(); };
  const auto is_up = [](const auto& node) { return node->IsUp(); };
  if (std::none_of(nodes.begin(), nodes.end(), is_damaged)) return;
  if (!std::all_of(nodes.begin(), nodes.end(), is_up)) return;
  for (const auto& node : nodes) {
    for (replication::ShardNo shard = 0; shard < node->shards(); ++shard) {
      node->Do(shard, [world = world_, here = node.get()](replication::Shard& owner) {
        ResumeSafeVoting(*world, *here, owner);
      });
    }
  }
}

void Ending::Run() {
  world_->CalmDown();
  if (!Await("NodesServe", &Ending::AbsentNode)) return;
  if (!Await("DefinitionsAreMerged", &Ending::UnmergedNode)) return;
  world_->FinishUsers();
  are_users_finished_ = true;
  if (!Await("ClientsAreAnswered", &Ending::WaitingUser)) return;
  std::set<std::string> owing;
  for (const auto& [queue, message] : world_->ledger().owed()) owing.insert(queue);
  for (const std::string& queue : owing) world_->AddConsumer(queue);
  ForEachQueue(world_->CatalogOf(*world_->nodes().front()), [this](const cluster::Queue& queue) {
    // Simulations with other users have their own books.
    if (queue.name.contains(kHealed) && world_->ledger().published() > 0)
      world_->AddConsumer(queue.name);
  });
  const std::pair<std::string_view, std::string (Ending::*)() const> rules[] = {
      {"ConfirmedMessagesAreDelivered", &Ending::OwedMessage},
      {"QueuesOfClientsEnd", &Ending::LeftQueue},
      {"CatalogsAgree", &Ending::DifferentCatalog},
      {"BindingsStay", &Ending::LostBinding},
      {"QueuesHaveTheirMembers", &Ending::UnsettledQueue},
      {"GroupsHaveQueues", &Ending::StrayGroup},
  };
  for (const auto& [rule, what_is_missing] : rules) {
    if (!Await(rule, what_is_missing)) return;
  }
}

std::string Ending::AbsentNode() const {
  for (const auto& node : world_->nodes()) {
    const auto process = world_->ProcessOn(node->id());
    if (process == nullptr || !process->IsReady()) {
      return fmt::format("n{} does not serve clients", node->id().value());
    }
  }
  return "";
}

std::string Ending::UnmergedNode() const {
  for (const auto& node : world_->nodes()) {
    const auto own = world_->ProcessOn(node->id())->core().catalog().own_definitions();
    if (own.size > 0) return fmt::format("n{} has its own definitions", node->id().value());
  }
  return "";
}

std::string Ending::WaitingUser() const {
  for (const auto& user : world_->users()) {
    if (!user->IsDone()) return user->Describe();
  }
  return "";
}

std::string Ending::OwedMessage() const {
  const auto& owed = world_->ledger().owed();
  if (owed.empty()) return "";
  return fmt::format("{} confirmed messages were not delivered, of queue {} message {}",
                     owed.size(), owed.begin()->first, owed.begin()->second);
}

// ---- The catalog --------------------------------------------------------------------------------

std::string Ending::LeftQueue() const {
  const auto has_consumed = [this](const cluster::Queue& queue) {
    const auto& users = world_->exclusive_users();
    return std::any_of(users.begin(), users.end(), [&queue](const ExclusiveUser* user) {
      return user->HasConsumed(queue.name);
    });
  };
  std::string left;
  for (const auto& node : world_->nodes()) {
    ForEachQueue(world_->CatalogOf(*node), [&](const cluster::Queue& queue) {
      if (!queue.owner && !(queue.auto_delete && has_consumed(queue))) return;
      left = fmt::format("n{} has queue {}, although its client has disconnected",
                         node->id().value(), queue.name);
    });
  }
  return left;
}

std::string Ending::DifferentCatalog() const {
  const std::string first = cluster::EncodeSnapshot(world_->CatalogOf(*world_->nodes().front()));
  for (const auto& node : world_->nodes()) {
    if (cluster::EncodeSnapshot(world_->CatalogOf(*node)) == first) continue;
    return fmt::format("the catalog of n{} differs from that of n1", node->id().value());
  }
  return "";
}

std::string Ending::LostBinding() const {
  const cluster::State& catalog = world_->CatalogOf(*world_->nodes().front());
  std::string wrong;
  const auto check = [&](const Binder& binder, const std::string& key, bool is_bound) {
    cluster::Binding binding;
    binding.vhost = "/";
    binding.source = kByKey;
    binding.destination = binder.queue();
    binding.key = key;
    if ((catalog.FindVhost("/")->bindings.Find(binding) != nullptr) == is_bound) return;
    wrong = fmt::format("the binding of {} by {} is {}", binder.queue(), key,
                        is_bound ? "lost" : "back");
  };
  for (const Binder* const binder : world_->binders()) {
    for (const std::string& key : binder->kept()) check(*binder, key, true);
    for (size_t key = 0; key < Binder::kKeys; ++key) {
      check(*binder, binder->KeyOf(key), binder->IsBound(key));
    }
  }
  return wrong;
}

// ---- Queues and their groups --------------------------------------------------------------------

std::string Ending::UnsettledQueue() const {
  std::string unsettled;
  ForEachQueue(world_->CatalogOf(*world_->nodes().front()), [&](const cluster::Queue& queue) {
    size_t leaders = 0;
    for (const auto& node : world_->nodes()) {
      const replication::Group* const group = node->Find(queue.group);
      const bool is_member =
          std::find(queue.members.begin(), queue.members.end(), node->id()) != queue.members.end();
      leaders += group != nullptr && group->leads() ? 1 : 0;
      const bool fits = group == nullptr
                            ? !is_member
                            : is_member && group->Members().size() == queue.members.size();
      if (fits) continue;
      unsettled =
          fmt::format("on n{1}, the group of queue {0} has other members than in the catalog",
                      queue.name, node->id().value());
    }
    if (leaders != 1) unsettled = fmt::format("queue {} has {} leaders", queue.name, leaders);
  });
  return unsettled;
}

std::string Ending::StrayGroup() const {
  if (world_->has_lost_data()) return "";  // Nodes keep such groups, and log queue.orphaned.
  const cluster::State& catalog = world_->CatalogOf(*world_->nodes().front());
  if (!catalog.groups_to_delete().empty()) {
    return fmt::format("group {} is not deleted",
                       catalog.groups_to_delete().begin()->first.value());
  }
  std::string stray;
  for (const auto& node : world_->nodes()) {
    for (ShardNo shard = 0; shard < node->shards(); ++shard) {
      node->shard(shard).ForEachGroup([&](const replication::Group& group) {
        const bool is_known = group.group() < cluster::kFirstQueueGroup ||
                              catalog.FindQueue(group.group()) != nullptr;
        if (is_known) return;
        stray = fmt::format("n{} has group {}, which belongs to no queue", node->id().value(),
                            group.group().value());
      });
    }
  }
  return stray;
}

// ---- Balances -----------------------------------------------------------------------------------

std::string Ending::WrongBalance() const {
  struct Sum {
    queue::Balance balance;
    uint64_t present = 0;
  };
  std::map<std::string, Sum> sums;  // Clients do not distinguish the queues that a merge renames.
  const std::map<std::string, QueueHistory> histories = world_->ledger().Histories();
  std::string wrong;
  ForEachQueue(world_->CatalogOf(*world_->nodes().front()), [&](const cluster::Queue& queue) {
    const std::string name = queue.name.substr(0, queue.name.find(kHealed));
    if (!histories.contains(name)) return;
    const queue::Machine* const machine = MachineOfLeader(*world_, queue);
    if (machine == nullptr || machine->GetCounts().leased > 0) {
      wrong = fmt::format("queue {} has no leader, or unacknowledged messages", queue.name);
    } else if (const queue::Balance* const balance = machine->GetBalance()) {
      const auto add = [](const auto& from, auto& to) {
        std::ranges::transform(from.values, to.values, to.values.begin(), std::plus<>());
      };
      Sum& sum = sums[name];
      add(balance->in, sum.balance.in);
      add(balance->out, sum.balance.out);
      add(balance->fates, sum.balance.fates);
      sum.present += machine->GetCounts().total();
    }
  });
  if (!wrong.empty()) return wrong;
  for (const auto& [name, history] : histories) {
    wrong = FindContradiction(history, sums[name].balance, sums[name].present);
    if (!wrong.empty()) return fmt::format("in queue {}, {}", name, wrong);
  }
  return "";
}

}  // namespace warren::broker_sim
