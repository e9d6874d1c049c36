#include "chaos/links/simulation.h"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "chaos/broker/ending.h"
#include "chaos/broker/simulation.h"
#include "chaos/broker/world.h"
#include "chaos/links/definitions.h"
#include "chaos/links/link_host.h"
#include "chaos/links/traffic.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"

namespace warren::link_sim {
namespace {

using broker_sim::World;

constexpr uint64_t kStream = 0x4C'494E'4B53;  // Differs from the stream of the cluster's setup.
constexpr uint64_t kWatchLabel = 663;
constexpr uint64_t kCutLabel = 664;
constexpr uint64_t kChangeLabel = 665;
constexpr uint64_t kStepLabel = 666;
constexpr Duration kWatchEvery = Milliseconds(20);
constexpr Duration kStep = Milliseconds(1);

seed_runs::SeedTrace WithPrefix(const char* prefix, const seed_runs::SeedTrace& trace) {
  if (trace == nullptr) return nullptr;
  return [prefix, trace](std::string_view line) { trace(fmt::format("{} {}", prefix, line)); };
}

// Each cluster has its own timeline. The one that runs takes the other along in small steps.
class Simulation {
 public:
  Simulation(const LinkSetup& setup, const seed_runs::SeedTrace& trace)
      : setup_(setup),
        source_(setup.source, WithPrefix("S", trace)),
        destination_(setup.destination, WithPrefix("D", trace)),
        timeline_(destination_.timeline()),
        rng_(timeline_.MakeRng(node_sim::RngUse::kWorkload)) {}

  seed_runs::SeedResult Run() {
    if (source_.Prepare() && destination_.Prepare() && Define() && AwaitLinks()) {
      StartUsers();
      timeline_.Run(Seconds(1));
      source_.StartFaults();
      destination_.StartFaults();
      CutForEver();
      ChangeForEver();
      timeline_.Run(setup_.chaos);
      End();
    }
    seed_runs::SeedResult result = broker_sim::ResultOf(destination_);
    const seed_runs::SeedResult of_source = broker_sim::ResultOf(source_);
    if (!result.violation) result.violation = of_source.violation;
    result.hash = result.hash.value_or(0) ^ of_source.hash.value_or(0);
    result.tally.Add("fault.link_connection", cuts_, "times");
    result.tally.Add("fault.definition", changes_, "times");
    return result;
  }

 private:
  bool IsClean() { return timeline_.verdict().IsClean() && source_.timeline().verdict().IsClean(); }

  void StepForEver(World* world, World* other) {
    world->timeline().In(kStep, kStepLabel, [this, world, other] {
      StepForEver(world, other);
      if (std::exchange(is_stepping_, true)) return;
      other->timeline().Run(kStep);
      is_stepping_ = false;
      const auto& violation = other->timeline().verdict().first();
      if (violation) world->timeline().Violated(violation->rule, violation->details);
    });
  }

  bool Define() {
    StepForEver(&source_, &destination_);
    StepForEver(&destination_, &source_);
    WatchForEver();
    if (source_.Order(SourceDefinitions(setup_)) &&
        destination_.Order(DestinationDefinitions(setup_))) {
      return true;
    }
    timeline_.Violated("LinksAreDefined", "a catalog has refused the first definitions");
    return false;
  }

  bool AwaitLinks() {
    return destination_.Await("AllLinksRun", [this] { return running_ == kLinks; });
  }

  void StartUsers() {
    const std::vector<std::string> queues = ConsumedQueues();
    source_.ShareLedger(&destination_, queues);
    for (const std::string& queue : queues) {
      destination_.AddConsumer(
          queue, std::make_unique<Receiver>(&destination_, destination_.users().size(), queue));
    }
    for (uint32_t i = 0; i < setup_.source.publishers; ++i) {
      source_.Add(std::make_unique<Sender>(&source_, source_.users().size()));
    }
  }

  // The destination is checked first, because only its ending repairs lost data.
  void End() {
    is_disturbed_ = false;
    source_.CalmDown();
    source_.FinishUsers();
    if (IsClean()) broker_sim::Ending(&destination_).Run();
    if (IsClean()) broker_sim::Ending(&source_).Run();
    if (!IsClean() || !AwaitLinks()) return;
    source_.Await("BindingsAreRestored", [this] {
      const cluster::State& catalog = source_.CatalogOf(*source_.nodes().front());
      return catalog.FindVhost("/")->bindings.FromSource(kUnstable).size() >= 2;
    });
  }

  // Gives each process that serves clients a host, and checks that no link has two hosts.
  void WatchForEver() {
    timeline_.In(kWatchEvery, kWatchLabel, [this] { WatchForEver(); });
    std::erase_if(hosts_, [](const auto& each) { return !each.second->IsAlive(); });
    for (World* const world : {&source_, &destination_}) {
      for (const auto& node : world->nodes()) {
        const auto process = world->ProcessOn(node->id());
        const Place place(world == &destination_, node->id());
        if (process == nullptr || !process->IsReady() || hosts_.contains(place)) continue;
        hosts_[place] = std::make_unique<LinkHost>(&setup_, Clusters{&source_, &destination_},
                                                   world, node.get());
      }
    }
    std::map<links::LinkId, NodeId> owners;
    for (const auto& [place, host] : hosts_) {
      for (const links::LinkId& link : host->Active()) {
        const auto [owner, is_first] = owners.emplace(link, place.second);
        if (is_first) continue;
        timeline_.Violated("ALinkRunsOnOneNode",
                           fmt::format("link {} runs on n{} and on n{}", link.name,
                                       owner->second.value(), place.second.value()));
      }
    }
    if (!is_disturbed_ || cuts_ + changes_ == 0) CountRunning();
  }

  void CountRunning() {
    running_ = 0;
    for (const auto& [place, host] : hosts_) {
      for (const links::LinkStatus& link : host->List()) {
        const bool runs =
            link.state == links::LinkState::kRunning && link.flow == links::LinkFlow::kFree;
        running_ += runs && link.id.name != kUnrelatedShovel ? 1 : 0;
      }
    }
  }

  void CutForEver() {
    timeline_.In(seed_runs::DrawAround(rng_, setup_.connection_life / kLinks), kCutLabel, [this] {
      if (!is_disturbed_) return;
      CutForEver();
      if (hosts_.empty()) return;
      LinkHost& host =
          *std::next(hosts_.begin(), static_cast<ptrdiff_t>(rng_.Below(hosts_.size())))->second;
      if (!host.IsAlive()) return;
      host.CutAnyConnection();
      ++cuts_;
    });
  }

  // Acts like an operator. After the faults, keeps repairing: a change without an answer may take
  // effect at any later time.
  void ChangeForEver() {
    timeline_.In(seed_runs::DrawAround(rng_, setup_.change_every), kChangeLabel, [this] {
      ChangeForEver();
      const auto source = source_.AnyReady(rng_);
      const auto destination = destination_.AnyReady(rng_);
      if (destination != nullptr && (!is_disturbed_ || rng_.OneIn(4))) {
        const auto topology = destination->core().publisher().Get();
        for (auto& repair : Repairs(setup_, *topology)) destination->Submit(repair, nullptr);
      }
      if (!is_disturbed_) return;
      Change change = DrawChange(setup_, rng_);
      const auto& process = change.is_at_source ? source : destination;
      if (process == nullptr) return;
      process->Submit(std::move(change.command), nullptr);
      ++changes_;
    });
  }

  using Place = std::pair<bool, NodeId>;  // Whether it is in the destination cluster.

  const LinkSetup& setup_;
  World source_;
  World destination_;
  node_sim::Timeline& timeline_;  // Of the destination.
  base::Rng rng_;
  bool is_stepping_ = false;
  bool is_disturbed_ = true;
  size_t running_ = 0;
  uint64_t cuts_ = 0;
  uint64_t changes_ = 0;
  std::map<Place, std::unique_ptr<LinkHost>> hosts_;  // Destroyed before the worlds.
};

}  // namespace

LinkSetup DrawSetup(uint64_t seed) {
  base::Rng rng(seed, kStream);
  LinkSetup setup;
  setup.destination = broker_sim::DrawSetup(seed);
  setup.destination.broker.clients.message_bytes_max = kDestinationBytesMax;
  do {
    setup.source = broker_sim::DrawSetup(rng.Next());
  } while (setup.source.MayLose());
  // A node without a majority runs no links, so the other modes of partition handling add nothing.
  for (broker_sim::BrokerSetup* const each : {&setup.source, &setup.destination}) {
    each->partitions = {};
    each->partitions.mode = cluster::PartitionMode::kPauseMinority;
  }
  setup.chaos = setup.destination.chaos;
  if (rng.OneIn(6)) {  // Outages that last long.
    setup.chaos *= 4;
    setup.source.act_every *= 4;
  }
  setup.connection_life = seed_runs::DrawBetween(rng, Seconds(1), Seconds(20));
  setup.change_every = seed_runs::DrawBetween(rng, setup.chaos / 40, setup.chaos / 6);
  if (rng.OneIn(3)) setup.delivery_limit = 1;
  if (rng.OneIn(3)) setup.memory = {.link_bytes_max = 4096, .node_bytes_max = 8192};
  return setup;
}

std::string Describe(const LinkSetup& setup) {
  return fmt::format(
      "source:\n{}destination:\n{}"
      "  links     for {} ms: connections last {} ms, definitions change every {} ms\n",
      broker_sim::Describe(setup.source), broker_sim::Describe(setup.destination),
      setup.chaos.count() / 1000, setup.connection_life.count() / 1000,
      setup.change_every.count() / 1000);
}

seed_runs::SeedResult Simulate(const LinkSetup& setup, const seed_runs::SeedTrace& trace) {
  return Simulation(setup, trace).Run();
}

}  // namespace warren::link_sim
