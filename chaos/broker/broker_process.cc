#include "chaos/broker/broker_process.h"

#include <utility>

#include "broker/access/catalog_backend.h"
#include "broker/testing/late_backend.h"
#include "fmt/format.h"

namespace warren::broker_sim {
namespace {

constexpr uint64_t kPlenty = uint64_t{1} << 40;

// As long as the random ids of real clusters. The positions of messages contain it.
constexpr char kClusterId[] = "0123456789abcdef0123456789abcdef";

// Labels of events. Different from the labels of nodes and of the network.
constexpr uint64_t kTickLabel = 601;
constexpr uint64_t kDiskLabel = 602;
constexpr uint64_t kLookLabel = 603;

}  // namespace

replication::PeerAddress AddressOf(NodeId node) {
  const std::string name = fmt::format("n{}", node.value() % kIdStepOfSuccessor);
  return {.node = node, .name = name, .address = name + ":1"};
}

broker::BrokerConfig BrokerProcess::ConfigOf(const BrokerSetup& setup, const Admission& admission) {
  constexpr uint64_t kBackendLabel = 613;
  broker::BrokerConfig config = setup.broker;
  const broker::LaterFn later = [this](absl::AnyInvocable<void()> task) {
    node_->In(DrawDelay(), kBackendLabel, std::move(task));
  };
  config.auth_chains = [later](const broker::TopologyFn& topology) {
    return broker::AuthChains{.clients = {broker::MakeLateBackend(topology, later, [] {}),
                                          broker::MakeCatalogBackend(topology)}};
  };
  const replication::PeerAddress address = AddressOf(node_->id());
  config.node_name = address.name;
  config.cluster_name = "simulated";
  config.cluster.name = address.name;
  config.cluster.address = address.address;
  config.cluster.founds = node_->id() == admission.founder;
  for (const NodeId node : admission.nodes) config.cluster.peers.push_back(AddressOf(node));
  return config;
}

BrokerProcess::BrokerProcess(Node* node, const BrokerSetup& setup, const Admission& admission,
                             node_sim::Timeline* timeline)
    : node_(node),
      setup_(setup),
      timeline_(timeline),
      rng_(timeline->MakeRng(node_sim::RngUse::kProcess, node->id().value() << 16 | node->life())),
      secrets_(rng_.Fork(1)),
      config_(ConfigOf(setup, admission)),
      identity_({.cluster = kClusterId,
                 .node = node->id(),
                 .name = config_.cluster.name,
                 .incarnation = node->incarnation()}),
      scratch_(std::make_shared<replication::QueueScratch>()),
      attention_(setup.shards) {
  broker::CorePlatform platform;
  platform.clock = &node->clock();
  platform.logger = node->logger();
  platform.random = [this] { return secrets_.Next(); };
  platform.read_resources = [] {
    return broker::Resources{.memory_used = 1, .memory_available = kPlenty, .disk_free = kPlenty};
  };
  platform.disk = {.directory = setup.log.directory,
                   .files = &node->disk(),
                   .run = [this](absl::AnyInvocable<void()> task) {
                     node_->In(setup_.disk.round_max, kDiskLabel, std::move(task));
                   }};
  core_ = std::make_unique<broker::BrokerCore>(&config_, setup.shards, std::move(platform));
  writer_ = std::make_unique<broker::CatalogWriter>(
      broker::CatalogWriter::Platform{.config = &config_,
                                      .new_salt =
                                          [] {
                                            return cluster::Salt{'s', 'a', 'l', 't'};
                                          },
                                      .members = [this] { return std::vector{identity_.node}; },
                                      .node = identity_.node,
                                      .incarnation = identity_.incarnation,
                                      .logger = node->logger()});
  bootstrap_ = std::make_unique<broker::Bootstrap>(writer_.get());
}

BrokerProcess::~BrokerProcess() = default;

std::unique_ptr<replication::StateMachine> BrokerProcess::MakeMachine(replication::GroupKind kind,
                                                                      replication::Group* group) {
  if (kind != replication::GroupKind::kQueue) return core_->MakeMachine(kind, group);
  return std::make_unique<replication::QueueReplica>(
      setup_.queues, group,
      replication::QueueEventSinks{.dead_letters = core_.get(), .events = core_.get()}, scratch_);
}

// ---- The start: the same steps as in broker::Broker ---------------------------------------------

void BrokerProcess::Start() {
  core_->BeginShards(this);
  core_->BeginCatalog([this](const absl::Status& begun) {
    if (!begun.ok()) return GiveUp(begun);
    core_->BeginQueues([this] {
      core_->BeginDeadLetters();
      Post(0, [this](Shard&) { RunBootstrap(); });
    });
  });
}

void BrokerProcess::RunBootstrap() {
  const std::shared_ptr<const broker::Topology> now = core_->publisher().Get();
  absl::StatusOr<std::optional<broker::CatalogStep>> next = bootstrap_->Next(*now);
  if (!next.ok()) return GiveUp(next.status());
  if (!next->has_value()) return Serve();
  cluster::Command command = (*next)->command;
  core_->catalog().Submit(0, std::move(command),
                          [this, step = **std::move(next)](const cluster::Outcome& outcome) {
                            const absl::Status status = writer_->Check(step, outcome);
                            if (!status.ok()) return GiveUp(status);
                            RunBootstrap();
                          });
}

void BrokerProcess::Serve() {
  timeline_->Trace([&] { return fmt::format("{} serves", identity_.name); });
  ready_ = true;
  for (ShardNo shard = 0; shard < shards(); ++shard) TickForEver(shard);
  const auto serve = [this](auto state) { SetFenced(cluster::IsFenced(state)); };
  const auto holds_lease = [this] { return node_->liveness().HoldsLease(node_->clock().Now()); };
  partitions_.emplace(setup_.partitions,
                      broker::PartitionHandler::Platform{
                          .core = core_.get(), .holds_lease = holds_lease, .serve = serve});
  LookForEver();
}

void BrokerProcess::TickForEver(ShardNo shard) {
  Post(shard, [this, shard](Shard&) { core_->on(shard).Tick(); });
  node_->In(Seconds(1), kTickLabel, [this, shard] { TickForEver(shard); });
}

// Does the same as server::PartitionController.
void BrokerProcess::LookForEver() {
  partitions_->Look();
  const Duration interval(absl::ToInt64Microseconds(broker::PartitionHandler::kLookInterval));
  node_->In(interval, kLookLabel, [this] { LookForEver(); });
}

void BrokerProcess::SetFenced(bool is_fenced) {
  is_fenced_ = is_fenced;
  for (ShardNo shard = 0; is_fenced && shard < shards(); ++shard) {
    Post(shard, [this, shard](Shard&) {
      core_->on(shard).DisconnectIf([](const broker::Client&) { return true; },
                                    "the node is fenced", broker::Outage::kUnplanned);
    });
  }
}

// A real process would exit and be restarted.
void BrokerProcess::GiveUp(const absl::Status& why) {
  timeline_->Trace(
      [&] { return fmt::format("{} cannot start: {}", identity_.name, why.ToString()); });
  timeline_->In(Duration(1), kTickLabel, [node = node_, life = node_->life()] {
    if (node->life() == life) node->Kill();
  });
}

void BrokerProcess::Submit(cluster::Command command, base::Callback<void(bool)> done) {
  core_->catalog().Submit(
      0, std::move(command),
      [done = std::move(done)](const cluster::Outcome& outcome) mutable { done(!outcome.error); });
}

// ---- ShardedNode --------------------------------------------------------------------------------

void BrokerProcess::Post(ShardNo shard, replication::ShardTask task) {
  if (!ended_) node_->Do(shard, std::move(task));
}

// Does the same as replication::LivenessMonitor.
void BrokerProcess::SetPeers(std::vector<replication::PeerAddress> peers,
                             std::vector<NodeId> voters) {
  std::vector<NodeId> nodes = {identity_.node};
  for (const replication::PeerAddress& peer : peers) {
    if (peer.node != identity_.node) nodes.push_back(peer.node);
  }
  if (voters.empty()) voters = nodes;
  node_->SetPeers(std::move(nodes), std::move(voters));
}

}  // namespace warren::broker_sim
