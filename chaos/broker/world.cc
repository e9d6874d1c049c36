#include "chaos/broker/world.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include "amqp/table.h"
#include "base/check.h"
#include "chaos/broker/consumer.h"
#include "chaos/broker/limited_user.h"
#include "chaos/broker/publisher.h"
#include "chaos/broker/racer.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"

namespace warren::broker_sim {
namespace {

constexpr uint64_t kFaultLabel = 640;
constexpr uint64_t kMoveLabel = 641;
constexpr uint64_t kMergeLabel = 642;
constexpr Duration kPrepareMax = Seconds(30);
constexpr uint64_t kLimitedUsers = 2;
constexpr uint64_t kRacers = 3;
constexpr uint64_t kBinders = 2;
constexpr uint64_t kExclusiveUsers = 2;
constexpr int kSmallQueueMax = 4;

cluster::AddBinding BindingOf(std::string exchange, std::string queue) {
  cluster::AddBinding add;
  add.binding.vhost = "/";
  add.binding.source = std::move(exchange);
  add.binding.destination = std::move(queue);
  return add;
}

}  // namespace

std::vector<std::string> LastingQueues() {
  std::vector<std::string> queues;
  for (size_t i = 0; i < kQuorumQueues; ++i) queues.push_back(fmt::format("quorum-{}", i));
  for (size_t i = 0; i < kClassicQueues; ++i) queues.push_back(fmt::format("classic-{}", i));
  return queues;
}

std::string QuorumArguments() { return amqp::EncodeTable({{"x-queue-type", "quorum"}}); }

cluster::MemberRecord RecordOf(NodeId node) {
  const replication::PeerAddress peer = AddressOf(node);
  return {.node = node, .name = peer.name, .address = peer.address, .zone = ""};
}

World::World(const BrokerSetup& setup, node_sim::Timeline::TraceSink trace)
    : setup_(setup),
      timeline_(setup.seed, std::move(trace)),
      rng_(timeline_.MakeRng(node_sim::RngUse::kNemesis)),
      network_(setup_.network, &timeline_),
      faults_({.setup = &setup_, .timeline = &timeline_, .network = &network_, .owner = this},
              &nodes_, &rng_) {
  WARREN_CHECK(setup_.nodes < kIdStepOfSuccessor);
  for (uint64_t number = 1; number <= setup_.nodes; ++number) {
    nodes_.push_back(MakeNode(NodeId(number)));
  }
  ConnectNodes();
}

std::unique_ptr<Node> World::MakeNode(NodeId id) {
  return std::make_unique<Node>(
      id,
      Node::Ground{.setup = &setup_, .timeline = &timeline_, .network = &network_, .owner = this});
}

std::vector<NodeId> World::Ids() const {
  std::vector<NodeId> ids;
  for (const auto& node : nodes_) ids.push_back(node->id());
  return ids;
}

void World::ConnectNodes() {
  const std::vector<NodeId> ids = Ids();
  network_.SetMembers(std::set<NodeId>(ids.begin(), ids.end()));
}

World::~World() {
  users_.clear();
  for (const auto& node : nodes_) node->Kill();
}

std::shared_ptr<BrokerProcess> World::ProcessOn(NodeId node) const {
  const auto found = processes_.find(node);
  return found == processes_.end() ? nullptr : found->second;
}

std::shared_ptr<BrokerProcess> World::AnyReady(base::Rng& rng) const {
  std::vector<std::shared_ptr<BrokerProcess>> ready;
  for (const auto& [node, process] : processes_) {
    if (process->IsReady()) ready.push_back(process);
  }
  return ready.empty() ? nullptr : ready[rng.Below(ready.size())];
}

// ---- The start ----------------------------------------------------------------------------------

bool World::Await(std::string_view rule, const node_sim::Timeline::Condition& holds) {
  if (timeline_.Run(kPrepareMax, holds)) return true;
  timeline_.Violated(std::string(rule),
                     "not fulfilled within the timeout, although there are no faults");
  return false;
}

bool World::Order(cluster::Command command) {
  const auto is_done = std::make_shared<std::optional<bool>>();
  Submit(*ProcessOn(nodes_.front()->id()), std::move(command),
         [is_done](bool done) { *is_done = done; });
  return Await("OrdersAreAnswered", [is_done] { return is_done->has_value(); }) && **is_done;
}

// Declares the queues, exchanges and bindings, as an import of definitions would.
cluster::Batch World::FirstDeclarations() const {
  cluster::Batch batch;
  const auto add_queue = [&](const std::string& name, cluster::QueueType type,
                             amqp::Table arguments) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = name;
    declare.arguments = std::move(arguments);
    declare.default_type = type;
    for (uint64_t i = 0; i < std::min<size_t>(setup_.nodes, 3); ++i) {
      declare.members.emplace_back((batch.steps.size() + i) % setup_.nodes + 1);
    }
    const bool is_frail = declare.members.front() == node_sim::kFrailNode;
    WARREN_CHECK(type == cluster::QueueType::kQuorum || !is_frail);  // See MayLose().
    declare.home_incarnation = replication::Incarnation(1);
    batch.steps.emplace_back(std::move(declare));
  };
  for (size_t i = 0; i < kQuorumQueues; ++i) {
    add_queue(fmt::format("quorum-{}", i), cluster::QueueType::kQuorum, {});
  }
  for (size_t i = 0; i < kClassicQueues; ++i) {
    add_queue(fmt::format("classic-{}", i), cluster::QueueType::kClassic, {});
  }
  add_queue(kSmallQueue, cluster::QueueType::kQuorum,
            {{"x-max-length", kSmallQueueMax}, {"x-overflow", "reject-publish"}});
  for (const auto& [name, type] : {std::pair(kToAll, "fanout"), std::pair(kToSome, "fanout"),
                                   std::pair(kGuarded, "fanout"), std::pair(kByKey, "topic")}) {
    cluster::DeclareExchange declare;
    declare.vhost = "/";
    declare.name = name;
    declare.type = type;
    batch.steps.emplace_back(std::move(declare));
  }
  for (const std::string& queue : LastingQueues()) {
    batch.steps.emplace_back(BindingOf(kToAll, queue));
  }
  batch.steps.emplace_back(BindingOf(kToSome, "quorum-0"));
  batch.steps.emplace_back(BindingOf(kToSome, kSmallQueue));
  batch.steps.emplace_back(BindingOf(kGuarded, "quorum-0"));
  return batch;
}

bool World::Prepare() { return Form() && Order(FirstDeclarations()); }

bool World::Form() {
  const auto is_ready = [this](NodeId node) {
    const auto process = ProcessOn(node);
    return process != nullptr && process->IsReady();
  };
  founder_ = nodes_.front()->id();
  admitted_ = {founder_};
  nodes_.front()->Start();
  if (!Await("TheFirstNodeServes", [&] { return is_ready(founder_); })) return false;
  cluster::Batch members;  // Adds the other nodes, like server/cluster/join_service.h.
  admitted_ = Ids();
  for (const NodeId node : admitted_) {
    if (node != founder_) members.steps.emplace_back(cluster::PutMember{RecordOf(node)});
  }
  if (!Order(std::move(members))) return false;
  for (const auto& node : nodes_) node->Start();
  return Await("AllNodesServe", [&] {
    return std::all_of(nodes_.begin(), nodes_.end(),
                       [&](const auto& node) { return is_ready(node->id()); });
  });
}

void World::AddConsumer(const std::string& queue) {
  if (consumers_.contains(queue)) return;
  AddConsumer(queue, std::make_unique<Consumer>(this, users_.size(), queue));
}

void World::StartUsers() {
  for (uint64_t i = 0; i < kRacers; ++i) Add(std::make_unique<Racer>(this, users_.size()));
  for (uint64_t i = 0; i < setup_.publishers; ++i) {
    Add(std::make_unique<Publisher>(this, users_.size()));
  }
  for (uint64_t i = 0; i < kBinders; ++i) {
    binders_.push_back(Add(std::make_unique<Binder>(this, users_.size())));
  }
  for (uint64_t i = 0; i < kExclusiveUsers; ++i) {
    exclusive_users_.push_back(Add(std::make_unique<ExclusiveUser>(this, users_.size())));
  }
  for (const std::string& queue : LastingQueues()) AddConsumer(queue);
  AddConsumer(kSmallQueue);
  // Without a majority, permissions cannot change, and may be outdated.
  for (uint64_t i = 0; i < kLimitedUsers && !setup_.DefinesAlone(); ++i) {
    const std::string name = LimitedUser::NameOf(users_.size());
    cluster::PutUser put;
    put.name = name;
    put.password = *cluster::HashPassword(base::Secret(name), cluster::HashAlgorithm::kSha256, {});
    cluster::Batch batch;
    batch.steps.emplace_back(std::move(put));
    batch.steps.emplace_back(cluster::PutPermission{
        {.user = name, .vhost = "/", .configure = "", .write = "", .read = ""}});
    if (!Order(std::move(batch))) return;
    Add(std::make_unique<LimitedUser>(this, users_.size()));
  }
}

void World::FinishUsers() {
  for (const auto& user : users_) user->Finish();
}

// ---- Faults -------------------------------------------------------------------------------------

void World::StartFaults() {
  is_disturbed_ = true;
  for (size_t i = 0; i < node_sim::kFaults; ++i) {
    if (setup_.every[i] != Duration(0)) Schedule(static_cast<node_sim::FaultKind>(i));
  }
  if (setup_.move_every != Duration(0)) MoveQueues();
}

void World::Schedule(node_sim::FaultKind kind) {
  const auto index = static_cast<size_t>(kind);
  timeline_.In(seed_runs::DrawAround(rng_, setup_.every[index]), kFaultLabel, [this, kind, index] {
    if (!is_disturbed_) return;
    if (are_faults_suspended_) return Schedule(kind);
    timeline_.Trace([&] { return fmt::format("-- {} --", node_sim::kFaultNames[index]); });
    faults_.Strike(kind);
    // Only after a restart of all nodes does a forgotten step count as age.
    const bool crashes =
        setup_.every[static_cast<size_t>(node_sim::FaultKind::kCrash)] != Duration(0);
    if (kind == node_sim::FaultKind::kClockAll && crashes && rng_.OneIn(2)) {
      faults_.Strike(node_sim::FaultKind::kBlackout);
    }
    Schedule(kind);
  });
}

// Moves a queue to other nodes, like an operator.
void World::MoveQueues() {
  timeline_.In(seed_runs::DrawAround(rng_, setup_.move_every), kMoveLabel, [this] {
    if (!is_disturbed_) return;
    MoveQueues();
    if (are_faults_suspended_) return;
    const std::shared_ptr<BrokerProcess> process = AnyReady(rng_);
    if (process == nullptr) return;
    const auto queue = process->core().publisher().Get()->FindVhost("/")->FindQueue(
        fmt::format("quorum-{}", rng_.Below(kQuorumQueues)));
    if (queue == nullptr) return;
    cluster::PlaceQueue place;
    place.group = (*queue)->group;
    while (place.members.size() < 3) {
      const NodeId node = nodes_[rng_.Between(1, setup_.nodes) - 1]->id();
      const auto found = std::find(place.members.begin(), place.members.end(), node);
      if (found == place.members.end()) place.members.push_back(node);
    }
    Submit(*process, std::move(place), nullptr);
  });
}

void World::CalmDown() {
  is_disturbed_ = false;
  EndFaults();
  if (setup_.DefinesAlone() && !setup_.partitions.Heals()) MergeForEver();
}

void World::EndFaults() {
  network_.Calm();
  network_.HealAll();
  for (const auto& node : nodes_) {
    node->CalmDown();
    node->Start();
  }
}

void World::SuspendFaults() {
  EndFaults();
  are_faults_suspended_ = true;
}

void World::ResumeFaults() {
  are_faults_suspended_ = false;
  network_.EndCalm();
  for (const auto& node : nodes_) node->Start();
}

void World::ReplaceMachine(size_t position) {
  std::unique_ptr<Node>& node = nodes_[position];
  node->Discard();
  const NodeId successor(node->id().value() + kIdStepOfSuccessor);
  replaced_.push_back(std::exchange(node, MakeNode(successor)));
  admitted_ = Ids();
  ConnectNodes();
}

void World::ExchangeMachine(size_t position) {
  std::unique_ptr<Node>& node = nodes_[position];
  const auto former = std::find_if(replaced_.rbegin(), replaced_.rend(), [&node](const auto& each) {
    return AddressOf(each->id()).name == AddressOf(node->id()).name;
  });
  WARREN_CHECK(former != replaced_.rend());
  node->Discard();
  node.swap(*former);
  node->Revive();
  admitted_ = Ids();
  ConnectNodes();
}

void World::MergeForEver() {
  timeline_.In(Seconds(2), kMergeLabel, [this] {
    MergeForEver();
    Merge();
  });
}

void World::Merge() {
  const std::shared_ptr<BrokerProcess> process = AnyReady(rng_);
  if (process == nullptr) return;
  broker::CatalogHost& catalog = process->core().catalog();
  const std::shared_ptr<const cluster::Healing> healing = catalog.healing();
  if (!std::holds_alternative<cluster::Healing::Idle>(healing->phase())) return;
  cluster::BeginHealing begin{.round = healing->round() + 1, .members = {}};
  for (const auto& node : nodes_) {
    begin.members.push_back({.node = node->id(), .name = AddressOf(node->id()).name});
  }
  catalog.Execute(cluster::Propose{std::move(begin)});
}

// ---- NodeOwner ----------------------------------------------------------------------------------

std::unique_ptr<replication::StateMachine> World::MakeMachine(Node& node,
                                                              replication::GroupKind kind,
                                                              replication::Group* group) {
  return processes_.at(node.id())->MakeMachine(kind, group);
}

void World::OnProcessBegins(Node& node) {
  processes_[node.id()] =
      std::make_shared<BrokerProcess>(&node, setup_, Admission{founder_, Ids()}, &timeline_);
}

void World::OnStarted(Node& node) { processes_.at(node.id())->Start(); }

void World::OnPass(Node& node, Shard& shard) {
  processes_.at(node.id())->OnPass(shard);
  if (after_each_pass_) after_each_pass_(node, shard);
}

void World::OnProcessEnds(Node& node) {
  processes_.at(node.id())->End();
  if (!users_.empty() && !are_faults_suspended_) faults_.RestartLater(node);
}

void World::OnGone(Node& node) { processes_.erase(node.id()); }

// A declaration fails if too few members of the queue are reachable. The node logs that as an
// error.
bool World::Explains(const Node& /*node*/, std::string_view event) const {
  static constexpr std::array<std::string_view, 1> kEvents = {"queue.create_failed"};
  return std::find(kEvents.begin(), kEvents.end(), event) != kEvents.end();
}

}  // namespace warren::broker_sim
