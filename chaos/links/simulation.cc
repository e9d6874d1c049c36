#include "chaos/links/simulation.h"

#include <map>
#include <memory>
#include <utility>

#include "chaos/broker/ending.h"
#include "chaos/broker/simulation.h"
#include "chaos/broker/world.h"
#include "chaos/links/definitions.h"
#include "chaos/links/link_host.h"
#include "chaos/links/traffic.h"
#include "chaos/sim/draw.h"
#include "fmt/format.h"
#include "shovel/shovels.h"

namespace warren::link_sim {
namespace {

using broker_sim::World;

constexpr uint64_t kStream = 0x4C'494E'4B53;  // Differs from the stream of the cluster's setup.
constexpr uint64_t kWatchLabel = 663;
constexpr uint64_t kCutLabel = 664;
constexpr uint64_t kChangeLabel = 665;
constexpr Duration kWatchEvery = Milliseconds(20);
constexpr uint64_t kPrefetchMax = 50;

class Simulation {
 public:
  Simulation(const LinkSetup& setup, const sim::SeedTrace& trace)
      : setup_(setup),
        world_(setup.cluster, trace),
        timeline_(world_.timeline()),
        rng_(timeline_.MakeRng(node_sim::RngUse::kWorkload)) {}

  sim::SeedResult Run() {
    if (world_.Prepare() && Define() && AwaitLinks()) {
      StartUsers();
      timeline_.Run(Seconds(1));
      world_.StartFaults();
      CutForEver();
      ChangeForEver();
      timeline_.Run(setup_.cluster.chaos);
      is_disturbed_ = false;
      if (timeline_.verdict().IsClean()) broker_sim::Ending(&world_).Run();
      if (timeline_.verdict().IsClean()) AwaitLinks();
    }
    sim::SeedResult result = broker_sim::ResultOf(world_);
    result.tally.Add("fault.link_connection", cuts_, "times");
    result.tally.Add("fault.definition", changes_, "times");
    return result;
  }

 private:
  bool Define() {
    WatchForEver();
    if (world_.Order(FirstDefinitions(setup_))) return true;
    timeline_.Violated("LinksAreDefined", "the catalog has refused the first definitions");
    return false;
  }

  bool AwaitLinks() {
    return world_.Await("AllLinksRun", [this] {
      size_t running = 0;
      for (const auto& [node, host] : hosts_) running += host->IsAlive() ? host->CountRunning() : 0;
      return running == kLinks;
    });
  }

  void StartUsers() {
    const auto consume = [this](const char* queue) {
      world_.AddConsumer(queue, std::make_unique<Receiver>(&world_, world_.users().size(), queue));
    };
    for (const char* const queue : kShovels) consume(queue);
    consume(kFederatedQueue);
    consume(kCopiedQueue);
    for (uint32_t i = 0; i < setup_.cluster.publishers; ++i) {
      world_.Add(std::make_unique<Sender>(&world_, world_.users().size()));
    }
  }

  // Gives each process that serves clients a host, and checks that no link has two hosts.
  void WatchForEver() {
    timeline_.In(kWatchEvery, kWatchLabel, [this] { WatchForEver(); });
    std::erase_if(hosts_, [](const auto& each) { return !each.second->IsAlive(); });
    for (const auto& node : world_.nodes()) {
      const auto process = world_.ProcessOn(node->id());
      if (process == nullptr || !process->IsReady() || hosts_.contains(node->id())) continue;
      hosts_[node->id()] = std::make_unique<LinkHost>(&setup_, &world_, node.get());
    }
    std::map<links::LinkId, NodeId> owners;
    for (const auto& [node, host] : hosts_) {
      for (const links::LinkId& link : host->Active()) {
        const auto [owner, is_first] = owners.emplace(link, node);
        if (is_first) continue;
        timeline_.Violated("ALinkRunsOnOneNode",
                           fmt::format("link {} runs on n{} and on n{}", link.name,
                                       owner->second.value(), node.value()));
      }
    }
  }

  void CutForEver() {
    timeline_.In(sim::DrawAround(rng_, setup_.connection_life / kLinks), kCutLabel, [this] {
      if (!is_disturbed_) return;
      CutForEver();
      const auto host = hosts_.find(NodeId(rng_.Between(1, setup_.cluster.nodes)));
      if (host == hosts_.end() || !host->second->IsAlive()) return;
      host->second->CutAnyConnection();
      ++cuts_;
    });
  }

  // Acts like an operator. After the faults, only defines deleted shovels again: a deletion without
  // an answer may take effect at any later time.
  void ChangeForEver() {
    timeline_.In(sim::DrawAround(rng_, setup_.change_every), kChangeLabel, [this] {
      ChangeForEver();
      const std::shared_ptr<broker_sim::BrokerProcess> process = world_.AnyReady(rng_);
      if (process == nullptr) return;
      const std::shared_ptr<const broker::Topology> topology = process->core().publisher().Get();
      for (const char* const name : kShovels) {
        if (topology->FindVhost("/")->FindParameter(shovel::kComponent, name) != nullptr) continue;
        process->Submit(ShovelOf(setup_, name, kPrefetchMax), nullptr);
      }
      if (!is_disturbed_) return;
      process->Submit(DrawChange(), nullptr);
      ++changes_;
    });
  }

  // The upstream is never deleted, because that would delete the messages that wait for its link.
  cluster::Command DrawChange() {
    const char* const name = kShovels[rng_.Below(kShovels.size())];
    const uint64_t prefetch = rng_.Between(1, kPrefetchMax);
    switch (rng_.Below(3)) {
      case 0:
        return ShovelOf(setup_, name, prefetch);
      case 1:
        return UpstreamOf(prefetch);
      default:
        return cluster::DeleteParameter{
            .vhost = "/", .component = shovel::kComponent, .name = name};
    }
  }

  const LinkSetup& setup_;
  World world_;
  node_sim::Timeline& timeline_;
  base::Rng rng_;
  bool is_disturbed_ = true;
  uint64_t cuts_ = 0;
  uint64_t changes_ = 0;
  std::map<NodeId, std::unique_ptr<LinkHost>> hosts_;  // Destroyed before the world.
};

}  // namespace

LinkSetup DrawSetup(uint64_t seed) {
  base::Rng rng(seed, kStream);
  LinkSetup setup;
  setup.cluster = broker_sim::DrawSetup(seed);
  // A node without a majority runs no links, so the other modes of partition handling add nothing.
  setup.cluster.partitions = {};
  setup.cluster.partitions.mode = cluster::PartitionMode::kPauseMinority;
  setup.connection_life = sim::DrawBetween(rng, Seconds(1), Seconds(20));
  setup.change_every = sim::DrawBetween(rng, Milliseconds(300), Seconds(5));
  return setup;
}

std::string Describe(const LinkSetup& setup) {
  return fmt::format("{}  links     connections last {} ms, definitions change every {} ms\n",
                     broker_sim::Describe(setup.cluster), setup.connection_life.count() / 1000,
                     setup.change_every.count() / 1000);
}

sim::SeedResult Simulate(const LinkSetup& setup, const sim::SeedTrace& trace) {
  return Simulation(setup, trace).Run();
}

}  // namespace warren::link_sim
