#include "chaos/links/link_host.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/settings/cluster_name.h"
#include "federation/broker_platform.h"
#include "fmt/format.h"
#include "shovel/shovels.h"

namespace warren::link_sim {
namespace {

constexpr uint64_t kTimerLabel = 661;
constexpr uint64_t kTickLabel = 662;
constexpr uint64_t kFirstStream = 1 << 24;  // Above the numbers of users.
constexpr char kCluster[] = "destination";
const Duration kTick(absl::ToInt64Microseconds(links::LinkLease::kRenewInterval));

federation::FederationProvider::Platform FederationOf(broker_sim::BrokerProcess* process) {
  return {.cluster_name = [](const broker::Topology&) { return kCluster; },
          .find_bindings =
              [process](const std::string& vhost, const std::string& exchange) {
                const cluster::State& state = process->core().catalog().catalog()->state();
                return state.FindVhost(vhost)->bindings.FromSource(exchange);
              },
          .observe_demand =
              [process](const cluster::Queue& queue) {
                return federation::ObserveDemand(process, queue);
              }};
}

class NodeTimer final : public links::Timer {
 public:
  explicit NodeTimer(Node* node) : node_(*node), life_(node->life()) {}

  void Set(absl::Duration delay, base::Callback<void()> task) override {
    task_ = std::make_shared<base::Callback<void()>>(std::move(task));
    if (node_.life() != life_) return;
    // A little later, because the node's clock may be slow.
    const int64_t us = std::max<int64_t>(absl::ToInt64Microseconds(delay), 0);
    node_.In(Duration(us + us / 500 + 10), kTimerLabel, [weak = std::weak_ptr(task_)] {
      if (const auto current = weak.lock()) std::exchange(*current, nullptr)();
    });
  }
  void Cancel() override { task_ = nullptr; }

 private:
  Node& node_;
  const uint64_t life_;
  std::shared_ptr<base::Callback<void()>> task_;
};

links::LinkBug BugOfLinks(PlantedBug bug) {
  if (bug == PlantedBug::kReturnsAreCounted) return links::LinkBug::kReturnsAreCounted;
  if (bug == PlantedBug::kRetryToAllQueues) return links::LinkBug::kRetryToAllQueues;
  return bug == PlantedBug::kTemporaryQueue ? links::LinkBug::kTemporaryQueue
                                            : links::LinkBug::kNone;
}

}  // namespace

LinkHost::LinkHost(const LinkSetup* setup, Clusters clusters, broker_sim::World* world, Node* node)
    : setup_(*setup),
      clusters_(clusters),
      world_(*world),
      node_(*node),
      life_(node->life()),
      process_(*world->ProcessOn(node->id())),
      rng_(world->timeline().MakeRng(node_sim::RngUse::kClient,
                                     kFirstStream | node->id().value() << 16 | life_)),
      federation_(FederationOf(&process_)),
      lease_(&process_.core()),
      links_(Platform(), node->id()) {
  node_.In(Duration(0), kTickLabel, [this] { Tick(); });
}

// Links keep themselves alive until their connections have closed.
LinkHost::~LinkHost() {
  links_.StopAll(nullptr);
  for (const auto& connection : connections_) connection->Cut();
  RunPosted();
}

links::LinkPlatform LinkHost::Platform() {
  links::LinkPlatform platform;
  platform.clock = &node_.clock();
  platform.log = node_.logger();
  platform.seed = rng_.Next();
  platform.limits = setup_.memory;
  platform.planted_bug = BugOfLinks(setup_.planted_bug);
  platform.post = [this](base::Callback<void()> task) { Post(std::move(task)); };
  platform.make_timer = [this] { return std::make_unique<NodeTimer>(&node_); };
  platform.resolve = [this](const links::Endpoint& endpoint,
                            size_t uri) -> absl::StatusOr<links::Target> {
    if (!IsAlive()) return absl::UnavailableError("the process has ended");
    return links::ResolveTarget(endpoint, uri);
  };
  platform.connect = [this](const links::Target& to, auto opened) {
    Connect(to, std::move(opened));
  };
  platform.finished = [this](const links::LinkSpec& link) {
    if (link.retries_for != absl::InfiniteDuration())
      return;  // It has cleaned up after another one.
    world_.timeline().Violated("LinksDoNotFinish",
                               fmt::format("link {} has ended without a limit", link.id.name));
  };
  return platform;
}

void LinkHost::Post(base::Callback<void()> task) {
  posted_.push_back(std::move(task));
  if (IsAlive()) node_.In(Duration(0), kTimerLabel, [this] { RunPosted(); });
}

void LinkHost::RunPosted() {
  while (!posted_.empty()) {
    base::Callback<void()> task = std::move(posted_.front());
    posted_.pop_front();
    task();
  }
}

// A URI with a host leads to a random node of that cluster that serves clients.
void LinkHost::Connect(const links::Target& target, amqp::client::Connection::OnOpened opened) {
  amqp::client::ConnectionOptions options = target.options;
  options.heartbeat_seconds = 0;
  if (target.is_local) options.username = "guest";
  broker_sim::World& far = options.host == "source" ? *clusters_.source : *clusters_.destination;
  const auto broker = target.is_local ? world_.ProcessOn(node_.id()) : far.AnyReady(rng_);
  if (broker == nullptr) {
    return Post([opened = std::move(opened)]() mutable {
      opened(absl::UnavailableError("no node serves clients"));
    });
  }
  connections_.push_back(std::make_shared<LinkConnection>(
      &node_, broker, options, setup_.planted_bug == PlantedBug::kNoPositions));
  LinkConnection::AwaitOpen(connections_.back(), std::move(opened));
}

void LinkHost::Tick() {
  node_.In(kTick, kTickLabel, [this] { Tick(); });
  ticked_at_ = world_.timeline().now();
  std::erase_if(connections_, [](const auto& each) { return each->is_reported_closed(); });
  ReadDefinitions();
  const bool waits = setup_.planted_bug != PlantedBug::kNoHandover;
  links_.Update({.may_run = process_.IsReady() && node_.liveness().HoldsLease(node_.clock().Now()),
                 .nodes = Nodes(),
                 .handover = waits ? lease_.Handover() : absl::ZeroDuration()});
  if (links_.NeedsLease()) lease_.Renew();
}

void LinkHost::ReadDefinitions() {
  const std::shared_ptr<const broker::Topology> topology = process_.core().publisher().Get();
  if (std::exchange(seen_version_, topology->version()) == topology->version()) return;
  std::vector<links::LinkSpec> specs = shovel::DynamicShovels(*topology, kCluster, node_.logger());
  for (links::LinkSpec& spec : federation_.List(topology)) specs.push_back(std::move(spec));
  links_.Define(std::move(specs), broker::ClusterIdOfLinks(*topology));
}

std::vector<NodeId> LinkHost::Nodes() const {
  if (setup_.planted_bug != PlantedBug::kOwnViewOfNodes) return lease_.Nodes();
  std::vector<NodeId> trusted;
  for (const auto& other : world_.nodes()) {
    if (node_.liveness().Trusts(other->id())) trusted.push_back(other->id());
  }
  return trusted;
}

std::vector<links::LinkId> LinkHost::Active() const {
  if (node_.IsPaused() || world_.timeline().now() > ticked_at_ + kTick) return {};
  return links_.Started();
}

void LinkHost::CutAnyConnection() {
  node_.In(Duration(0), kTickLabel, [this] {
    if (connections_.empty()) return;
    std::shared_ptr(connections_[rng_.Below(connections_.size())])->Cut();
  });
}

}  // namespace warren::link_sim
