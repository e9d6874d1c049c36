#include "chaos/broker/simulation.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "chaos/broker/amqp10_user.h"
#include "chaos/broker/ending.h"
#include "chaos/broker/mirror_operator.h"
#include "chaos/broker/purger.h"
#include "chaos/broker/world.h"
#include "fmt/format.h"
#include "replication/protocol/versions.h"

namespace warren::broker_sim {
namespace {

constexpr uint64_t kPurgers = 2;

// Returns the number of definitions that nodes created alone and that were merged.
uint64_t CountMerged(const World& world) {
  const auto process = world.ProcessOn(world.nodes().front()->id());
  if (process == nullptr) return 0;
  uint64_t merged = 0;
  const std::shared_ptr<const cluster::Healing> healing = process->core().catalog().healing();
  for (const cluster::HealingRecord& record : healing->history()) merged += record.fates.size();
  return merged;
}

// Waits until the queues count their messages.
bool AwaitBalances(World& world) {
  const auto has_raised = [&world](const auto& node) {
    bool is_raised = world.CatalogOf(*node).settings().protocol >= replication::kProtocolBalances;
    const auto check = [&is_raised](const replication::Group& group) {
      is_raised = is_raised && group.protocol() >= replication::kProtocolBalances;
    };
    for (ShardNo shard = 0; shard < node->shards(); ++shard) node->shard(shard).ForEachGroup(check);
    return is_raised;
  };
  return world.Await("TheProtocolIsRaised",
                     [&] { return std::ranges::all_of(world.nodes(), has_raised); });
}

class DeviceSocket final : public mqtt_sim::Socket, private ClientEnd {
 public:
  DeviceSocket(const std::shared_ptr<BrokerProcess>& process, Events events)
      : process_(process),
        events_(std::move(events)),
        id_(process->Connect(handle_, BrokerProcess::Speaks::kMqtt)) {}
  ~DeviceSocket() override {
    *handle_ = nullptr;
    if (const auto process = process_.lock()) process->Disconnect(id_);
  }
  void Send(std::string bytes) override {
    if (const auto process = process_.lock()) process->Send(id_, std::move(bytes));
  }

 private:
  // The callbacks may destroy this object, so they are copied.
  void OnBytes(std::string_view bytes) override { Events(events_).on_bytes(bytes); }
  void OnClosed() override { Events(events_).on_closed(); }

  const std::weak_ptr<BrokerProcess> process_;
  const Events events_;
  const ClientHandle handle_ = std::make_shared<ClientEnd*>(static_cast<ClientEnd*>(this));
  const SocketId id_;
};

// Requires: the faults have ended.
void AwaitDevices(World& world, mqtt_sim::Devices& devices) {
  node_sim::Timeline& timeline = world.timeline();
  const Time end = timeline.now() + Seconds(45);
  while (const auto missing = devices.FindMissing(StoresOf(world))) {
    if (timeline.now() >= end) timeline.Violated(missing->rule, missing->details);
    if (!timeline.Run(Milliseconds(50))) return;
  }
}

}  // namespace

std::unique_ptr<mqtt_sim::Socket> ConnectDevice(const World& world, base::Rng& rng,
                                                mqtt_sim::Socket::Events events) {
  const std::shared_ptr<BrokerProcess> process =
      world.admits_users() ? world.AnyReady(rng) : nullptr;
  return process == nullptr ? nullptr : std::make_unique<DeviceSocket>(process, std::move(events));
}

std::vector<broker::mqtt::Store*> StoresOf(const World& world) {
  std::vector<broker::mqtt::Store*> stores;
  for (const auto& node : world.nodes()) {
    const std::shared_ptr<BrokerProcess> process = world.ProcessOn(node->id());
    if (process != nullptr && process->IsReady()) stores.push_back(&process->core().shared().mqtt);
  }
  return stores;
}

seed_runs::SeedResult Simulate(const BrokerSetup& setup, const seed_runs::SeedTrace& trace) {
  World world(setup, trace);
  node_sim::Timeline& timeline = world.timeline();
  MirrorOperator mirrors(&world);
  seed_runs::Tally amqp10;
  std::optional<mqtt_sim::Devices> devices;
  if (world.Prepare() && AwaitBalances(world) && (!setup.has_mirrors || mirrors.Start())) {
    world.StartUsers();
    // Without a majority, a node can have another queue of the same name.
    for (uint64_t i = 0; i < kPurgers && !setup.DefinesAlone(); ++i) {
      world.Add(std::make_unique<Purger>(&world, world.users().size()));
    }
    for (const char* const queue : {"quorum-0", "classic-0", kSmallQueue}) {
      if (setup.has_amqp10)
        world.Add(std::make_unique<Amqp10User>(&world, world.users().size(), queue, &amqp10));
    }
    if (setup.has_mqtt) {
      // During an alarm, the next connection with the id drops a will.
      using Wills = mqtt_sim::Devices::Wills;
      const bool has_alarms =
          setup.every[static_cast<size_t>(node_sim::FaultKind::kFullDisk)] != Duration(0);
      devices.emplace(&timeline, std::bind_front(ConnectDevice, std::cref(world)),
                      has_alarms ? Wills::kMayBeDropped : Wills::kMustArrive);
      world.Await("ClientsAreAnswered", [&devices] { return devices->is_subscribed(); });
    }
    timeline.Run(Seconds(1));
    world.StartFaults();
    timeline.Run(setup.chaos);
    mirrors.StopChanging();
    if (devices) devices->Finish();
    if (timeline.verdict().IsClean()) Ending(&world).Run();
    if (devices && timeline.verdict().IsClean()) AwaitDevices(world, *devices);
    if (setup.has_mirrors && timeline.verdict().IsClean()) mirrors.CheckLossOfANode();
    if (setup.has_mirrors && timeline.verdict().IsClean()) Ending(&world).Run();
    if (timeline.verdict().IsClean()) Ending(&world).CheckBalances();
  }
  seed_runs::SeedResult result = ResultOf(world);
  result.tally.Add(amqp10);
  if (devices) result.tally.Add(devices->tally());
  result.tally.Add("mirror_policy_changes", mirrors.policy_changes(), "commands");
  result.tally.Add("type_changes", mirrors.type_changes(), "commands");
  return result;
}

seed_runs::SeedResult ResultOf(World& world) {
  const BrokerSetup& setup = world.setup();
  node_sim::Timeline& timeline = world.timeline();
  seed_runs::SeedResult result;
  result.violation = timeline.verdict().first();
  result.hash = timeline.hash();
  result.simulated = timeline.simulated();
  for (size_t i = 0; i < node_sim::kFaults; ++i) {
    result.tally.Add(fmt::format("fault.{}", node_sim::kFaultNames[i]), world.faults().counts()[i],
                     "times");
  }
  result.tally.Add("fault.clock_drift", setup.drift_ppm_max == 0 ? 0 : setup.nodes, "nodes");
  result.tally.Add("events", timeline.events(), "events");
  timeline.stats().AddTo(result.tally);
  result.tally.Add("merged", CountMerged(world), "definitions");
  result.tally.Add("published", world.ledger().published(), "messages");
  result.tally.Add("confirmed", world.ledger().confirmed(), "messages");
  return result;
}

}  // namespace warren::broker_sim
