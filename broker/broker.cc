#include "broker/broker.h"

#include <fcntl.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <random>
#include <thread>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/awaited.h"
#include "base/threads/poll.h"
#include "broker/limits/alarms.h"
#include "broker/limits/resource_reader.h"
#include "broker/ports/group_kinds.h"
#include "broker/standalone_transport.h"

namespace warren::broker {

using replication::Shard;
using replication::ShardNo;

namespace {

// By then, other nodes that start at the same time are available.
constexpr absl::Duration kSoon = absl::Seconds(2);
constexpr absl::Duration kAskInterval = absl::Milliseconds(100);
// By then, an alarm has reached the publishers of all nodes, which check once a second.
constexpr absl::Duration kAlarmSpreads = absl::Seconds(3);

// The planted bugs that the soak test must find. Called with each check of the free disk space.
void AgeIfPlanted(PlantedBug bug, const std::string& directory) {
  if (base::IsPlanted<PlantedBug::kDescriptorLeaked>(bug)) {
    static_cast<void>(open(directory.c_str(), O_RDONLY | O_CLOEXEC));
  }
  if (base::IsPlanted<PlantedBug::kSlowerWithAge>(bug)) {
    static std::atomic<int> checks = 0;
    std::this_thread::sleep_for(std::chrono::milliseconds(3 * ++checks));
  }
}

// Returns the maximum size of a log entry beyond the message's body: names, properties, and the
// batch that it may share.
size_t AroundABody(const BrokerConfig& config) {
  return (size_t{512} << 10) + size_t{2} * config.clients.frame_bytes_max;
}

// The log accepts entries up to a quarter of a segment. Larger messages are refused when they are
// published.
void FitMessages(BrokerConfig* config, replication::NodeConfig* node) {
  const size_t around = AroundABody(*config);
  const size_t entry_max = node->log.segment_bytes / 4 - (size_t{64} << 10);
  const size_t fits = entry_max > 2 * around ? entry_max - around : entry_max / 2;
  uint64_t& message_max = config->clients.message_bytes_max;
  message_max = std::min<uint64_t>(message_max, fits);
  node->host.group.core.entry_bytes_max = entry_max;
  config->handles.session.message_bytes_max =
      std::min<size_t>(static_cast<size_t>(message_max) + around / 2, entry_max);
}

BrokerConfig Complete(BrokerConfig config, replication::NodeConfig* node) {
  if (node->shards == 0) {
    node->shards = static_cast<ShardNo>(std::max(1u, std::thread::hardware_concurrency()));
  }
  if (config.cluster_name.empty()) config.cluster_name = node->cluster;
  if (config.node_name.empty()) config.node_name = node->name;
  FitMessages(&config, node);
  node->host.pause_when_short_of_space = kAlarmSpreads;
  return config;
}

uint64_t Random() {
  static thread_local std::random_device device;
  return (uint64_t{device()} << 32) | device();
}

// Calls `step` on the shard until the slice is the last one, and waits for that. The shard serves
// its clients between two steps.
void DoInSlices(replication::Node& node, ShardNo shard, absl::FunctionRef<void(Slice*)> step) {
  Slice slice;
  base::Awaited<> last_slice;
  std::function<void()> post_step = [&] {
    node.Post(shard, [&, done = last_slice.Callback()](Shard&) {
      step(&slice);
      if (slice.is_last()) return done();
      post_step();
    });
  };
  post_step();
  last_slice.Wait();
}

}  // namespace

// ---- The start ----------------------------------------------------------------------------------

absl::StatusOr<std::unique_ptr<Broker>> Broker::Open(BrokerConfig config,
                                                     replication::NodeConfig node,
                                                     replication::NodePlatform platform) {
  config = Complete(std::move(config), &node);
  std::unique_ptr<Broker> broker(new Broker(std::move(config), std::move(platform)));
  const absl::Status started = broker->Start(std::move(node));
  if (!started.ok()) {
    if (broker->config_.cluster.waits) broker->config_.cluster.waits(nullptr);
    return started;
  }
  return broker;
}

Broker::Broker(BrokerConfig config, replication::NodePlatform platform)
    : config_(std::move(config)), platform_(std::move(platform)), logger_(platform_.logger) {}

Broker::~Broker() {
  if (core_ != nullptr) core_->Stop();
  if (node_ != nullptr && core_->shared().mqtt.is_used())
    node_->Do(core_->catalog().shard(), [this](Shard&) { core_->shared().mqtt.Stop(); });
  node_.reset();
}

absl::Status Broker::Start(replication::NodeConfig node) {
  if (platform_.clock == nullptr) platform_.clock = &system_clock_;
  const auto reader = std::make_shared<ResourceReader>(
      [directory = node.directory] { return ReadResources(directory); });
  core_ = std::make_unique<BrokerCore>(
      &config_, node.shards,
      CorePlatform{.clock = platform_.clock,
                   .logger = logger_,
                   .random = Random,
                   .read_resources =
                       [reader, directory = node.directory, bug = config_.planted_bug] {
                         AgeIfPlanted(bug, directory);
                         return reader->Read();
                       },
                   .disk = {.directory = node.directory}});
  node.peers = config_.cluster.peers;
  replication::NodePlatform platform = platform_;
  platform.dead_letters = core_.get();
  platform.queue_events = core_.get();
  for (const auto& [kind, traits] : kGroupKinds) {
    platform.machines[kind] = {
        .make = [this,
                 of = kind](replication::Group* group) { return core_->MakeMachine(of, group); },
        .traits = traits};
  }
  if (!platform.transport) platform.transport = StandaloneTransport();
  WARREN_ASSIGN_OR_RETURN(node_, replication::Node::Open(std::move(node), std::move(platform)),
                          config_.data_label);
  MakeWriter();
  core_->BeginShards(node_.get());
  AwaitShards();
  WARREN_RETURN_IF_ERROR(StartCatalog());
  // ClusterStateMonitor would do this too late for definitions that need the latest protocol.
  if (cluster::SetClusterSettings raise = {topology()->settings()};
      ListMembers().size() <= 1 && !topology()->site().HasStandby() &&
      raise.settings.protocol < node_->identity().protocol_max) {
    raise.settings.protocol = node_->identity().protocol_max;
    Ask(raise, nullptr);
  }
  WARREN_RETURN_IF_ERROR(RunBootstrap());
  AwaitPolicies("");  // They may have changed while the node was down, or by its definitions.
  // The alarms must be known before the first client publishes.
  const ShardNo home = core_->catalog().shard();
  node_->Do(home, [this, home](Shard&) { on(home).Tick(); });
  ready_ = true;
  return absl::OkStatus();
}

absl::Duration Broker::ClockCorrection() {
  absl::Duration correction;
  node_->Do(core_->catalog().shard(), [&](Shard& shard) { correction = shard.ClockCorrection(); });
  return correction;
}

// Waits until each shard has processed all earlier tasks.
void Broker::AwaitShards() {
  for (ShardNo shard = 0; shard < shards(); ++shard) node_->Do(shard, [](Shard&) {});
}

absl::Status Broker::StartCatalog() {
  const auto begun =
      base::Await<absl::Status>([&](auto done) { core_->BeginCatalog(std::move(done)); });
  WARREN_RETURN_IF_ERROR(begun, absl::StrCat(config_.data_label, ": the catalog"));
  const auto started = std::make_shared<base::Notification>();
  core_->BeginQueues([started] { started->Notify(); });
  if (config_.cluster.IsEnabled()) {
    WARREN_RETURN_IF_ERROR(AwaitMajority(started.get()));
  } else {
    WARREN_RETURN_IF_ERROR(AwaitOwnCatalog(started.get()));
  }
  core_->BeginDeadLetters();
  AwaitShards();
  return absl::OkStatus();
}

// A single node that is only slow keeps waiting, because its next start would be no faster.
absl::Status Broker::AwaitOwnCatalog(base::Notification* started) {
  while (!started->WaitFor(config_.start_timeout)) {
    bool can_lead = false;
    node_->Do(core_->catalog().shard(), [&](Shard& shard) {
      const replication::Group* const group = shard.Find(kCatalogGroup);
      can_lead = group != nullptr && group->core() != nullptr && group->Members().size() == 1 &&
                 !group->core()->GetStatus().hard_state.amnesiac;
    });
    if (!can_lead) {
      return absl::DeadlineExceededError(absl::StrCat(
          "the catalog did not become available within ",
          absl::FormatDuration(config_.start_timeout),
          ": it is damaged, or it belongs to a cluster and warren.cluster.listener is not set"));
    }
    logger_.Warning("catalog.start_slow");
  }
  return absl::OkStatus();
}

absl::Status Broker::AwaitMajority(base::Notification* started) {
  if (started->WaitFor(kSoon)) return absl::OkStatus();
  bool has_catalog = false;
  node_->Do(core_->catalog().shard(),
            [&](Shard&) { has_catalog = core_->catalog().catalog() != nullptr; });
  if (has_catalog) {
    logger_.Warning(
        "cluster.waits_for_majority",
        {{"hint",
          "start the other nodes, or repair the network; the node then continues by itself. "
          "warrenctl check_running names the missing nodes"}});
    if (config_.cluster.waits) config_.cluster.waits(this);
  } else {
    logger_.Warning("cluster.waits_for_catalog",
                    {{"hint",
                      "the cluster that admitted this node does not answer. Start its nodes. If "
                      "they are permanently lost, empty the data directory"}});
    if (config_.cluster.waits_for_catalog) config_.cluster.waits_for_catalog();
  }
  while (!started->WaitFor(kAskInterval)) {
    if (config_.cluster.gives_up && config_.cluster.gives_up()) {
      return absl::CancelledError("an operator has stopped waiting for a majority");
    }
  }
  return absl::OkStatus();
}

// ---- The end ------------------------------------------------------------------------------------

void Broker::Stop(absl::Duration within) {
  ready_ = false;
  HandOver(std::min(within, absl::Seconds(1)));
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    node_->Post(shard, [target = &on(shard)](Shard&) { target->CloseConnections(); });
  }
  if (!base::PollUntil({.within = within},
                       [this] { return core_->shared().counts.sockets() == 0; })) {
    logger_.Warning("broker.connections_left", {{"connections", core_->shared().counts.sockets()}});
  }
}

// ---- What there is ------------------------------------------------------------------------------

std::vector<Broker::MemberView> Broker::ListMembers() {
  std::vector<MemberView> members;
  node_->Do(core_->catalog().shard(), [&](Shard& shard) {
    if (core_->catalog().catalog() == nullptr) return;  // The node has not joined the cluster yet.
    for (const auto& [node, member] : core_->catalog().catalog()->state().members()) {
      const bool is_up = shard.Hears(node);  // Calls of operators are not relayed.
      members.push_back({.record = *member, .is_up = is_up});
    }
  });
  return members;
}

// Returns the members for queues in imported definitions: this node and up to two others. Queues
// with a larger target size get further members later (member_replacer.h).
std::vector<replication::NodeId> Broker::HomeAndOthers() {
  constexpr size_t kUsual = 3;
  std::vector<replication::NodeId> nodes = {node_->identity().node};
  for (const MemberView& member : ListMembers()) {
    const bool is_other = member.record.node != nodes.front();
    if (is_other && member.is_up) nodes.push_back(member.record.node);
  }
  const replication::Connectivity disks = node_->connectivity();
  std::stable_partition(nodes.begin(), nodes.end(),
                        [&disks](replication::NodeId node) { return !disks.IsStalled(node); });
  nodes.resize(std::min(nodes.size(), kUsual));
  return nodes;
}

Totals Broker::Collect() {
  QueueSums sums;
  const uint64_t nodes = ListMembers().size();
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    DoInSlices(*node_, shard, [&](Slice* slice) { on(shard).AddTo(&sums, nodes, slice); });
  }
  return Collect(sums);
}

Totals Broker::Collect(const QueueSums& of_queues) {
  Totals totals;
  totals.of_queues = of_queues;
  totals.discarded = losses().discarded();
  totals.nodes = ListMembers().size();
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    node_->Do(shard, [&](Shard&) { on(shard).AddTo(&totals); });
    ProtocolCounters counters;
    DoInSlices(*node_, shard, [&](Slice* slice) { on(shard).SumCounters(&counters, slice); });
    for (const auto& [protocol, part] : counters) {
      totals.counters += part;
      if (!protocol.empty()) totals.by_protocol[protocol] += part;
    }
  }
  node_->Do(core_->catalog().shard(), [&](Shard&) {
    totals.groups_quarantined = core_->queues().stats().quarantined;
    totals.counters.queues_deleted = core_->queues().stats().queues_gone;
  });
  const std::shared_ptr<const Topology> now = topology();
  now->ForEachVhost([&totals](const VhostView& vhost) {
    totals.queues += vhost.queue_count();
    totals.exchanges += vhost.exchange_count();
  });
  totals.vhosts = now->vhost_count();
  totals.users = now->user_count();
  totals.channels = core_->shared().counts.channels();
  for (const cluster::HealingRecord& record : healing()->history()) {
    for (const cluster::AdoptionResult& fate : record.fates) {
      totals.healed_adopted += fate.fate == cluster::AdoptionOutcome::kAdopted ? 1 : 0;
      totals.healed_renamed += fate.fate == cluster::AdoptionOutcome::kRenamed ? 1 : 0;
      totals.healed_discarded += fate.fate == cluster::AdoptionOutcome::kDiscarded ? 1 : 0;
    }
  }
  const AlarmState::Seen seen = core_->shared().alarms.Get();
  totals.alarms = seen.alarms;
  totals.resources = seen.resources;
  totals.limits = seen.limits;
  return totals;
}

Latencies Broker::CollectLatencies() {
  Latencies latencies;
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    node_->Do(shard, [&](Shard&) { on(shard).AddTo(&latencies); });
  }
  return latencies;
}

template <typename Row>
std::vector<Row> Broker::ListOf() {
  std::vector<std::vector<Row>> parts;  // A shard must not spend its time on growing one long list.
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    DoInSlices(*node_, shard, [&](Slice* slice) { on(shard).AddTo(&parts.emplace_back(), slice); });
  }
  size_t size = 0;
  for (const std::vector<Row>& part : parts) size += part.size();
  std::vector<Row> rows;
  rows.reserve(size);
  for (std::vector<Row>& part : parts) {
    std::move(part.begin(), part.end(), std::back_inserter(rows));
  }
  return rows;
}

// Each sample needs this list. The allocator keeps the memory of many small parts, but returns that
// of one large list.
std::vector<QueueRow> Broker::ListQueues() {
  constexpr size_t kQueuesDeclaredMeanwhile = 256;
  size_t queues = 0;
  topology()->ForEachVhost([&queues](const VhostView& vhost) { queues += vhost.queue_count(); });
  std::vector<QueueRow> rows;
  rows.reserve(queues + kQueuesDeclaredMeanwhile);
  for (ShardNo shard = 0; shard < shards(); ++shard)
    DoInSlices(*node_, shard, [&](Slice* slice) { on(shard).AddTo(&rows, slice); });
  return rows;
}

std::vector<QueueTrafficRow> Broker::ListQueueTraffic() { return ListOf<QueueTrafficRow>(); }
std::vector<ExchangeTrafficRow> Broker::ListExchangeTraffic() {
  return ListOf<ExchangeTrafficRow>();
}
std::vector<ChannelCountersRow> Broker::ListChannelCounters() {
  return ListOf<ChannelCountersRow>();
}
std::vector<ConnectionRow> Broker::ListConnections() { return ListOf<ConnectionRow>(); }
std::vector<ChannelRow> Broker::ListChannels() { return ListOf<ChannelRow>(); }
std::vector<ConsumerRow> Broker::ListConsumers() { return ListOf<ConsumerRow>(); }

}  // namespace warren::broker
