#include "chaos/links/link_host.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "federation/broker_platform.h"
#include "fmt/format.h"
#include "shovel/shovels.h"

namespace warren::link_sim {
namespace {

constexpr uint64_t kTickLabel = 662;
constexpr uint64_t kFirstStream = 1 << 24;  // Above the numbers of users.
constexpr char kCluster[] = "simulated";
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

}  // namespace

LinkHost::LinkHost(const LinkSetup* setup, broker_sim::World* world, Node* node)
    : setup_(*setup),
      world_(*world),
      node_(*node),
      life_(node->life()),
      process_(*world->ProcessOn(node->id())),
      rng_(world->timeline().MakeRng(node_sim::RngUse::kClient,
                                     kFirstStream | node->id().value() << 16 | life_)),
      federation_(FederationOf(&process_)),
      lease_(&process_.core()),
      assignment_(node->id(), absl::ZeroDuration()) {
  node_.In(Duration(0), kTickLabel, [this] { Tick(); });
}

void LinkHost::Tick() {
  node_.In(kTick, kTickLabel, [this] { Tick(); });
  ticked_at_ = world_.timeline().now();
  while (!retired_.empty() && retired_.front().first <= ticked_at_) retired_.pop_front();
  ReadDefinitions();
  std::vector<links::LinkId> ids;
  for (const auto& [id, spec] : defined_) ids.push_back(id);
  const base::MonotonicTime now = node_.clock().Now();
  const bool may_run = process_.IsReady() && node_.liveness().HoldsLease(now);
  if (setup_.planted_bug != PlantedBug::kNoHandover) assignment_.SetHandover(lease_.Handover());
  assignment_.Update(ids, may_run ? Nodes() : std::vector<NodeId>(), now);
  Apply();
  if (may_run) lease_.Renew();
}

void LinkHost::ReadDefinitions() {
  const std::shared_ptr<const broker::Topology> topology = process_.core().publisher().Get();
  if (std::exchange(seen_version_, topology->version()) == topology->version()) return;
  defined_.clear();
  for (const auto& specs :
       {shovel::DynamicShovels(*topology, kCluster, node_.logger()), federation_.List(topology)}) {
    for (const links::LinkSpec& spec : specs) defined_.emplace(spec.id, spec);
  }
}

std::vector<NodeId> LinkHost::Nodes() const {
  if (setup_.planted_bug != PlantedBug::kOwnViewOfNodes) return lease_.Nodes();
  std::vector<NodeId> trusted;
  for (const auto& other : world_.nodes()) {
    if (node_.liveness().Trusts(other->id())) trusted.push_back(other->id());
  }
  return trusted;
}

void LinkHost::Apply() {
  for (auto slot = slots_.begin(); slot != slots_.end();) {
    const auto defined = defined_.find(slot->first);
    const bool is_deleted = defined == defined_.end();
    if (assignment_.MayRun(slot->first) && defined->second.revision == slot->second.spec.revision) {
      ++slot;
      continue;
    }
    slot->second.run->Stop(is_deleted ? links::StopReason::kDeleted : links::StopReason::kRestart);
    Retire(std::move(slot->second.run));
    slot = slots_.erase(slot);
  }
  for (const auto& [id, spec] : defined_) {
    if (assignment_.MayRun(id)) Keep(spec);
  }
}

// Starts the link, or starts it again after a failure.
void LinkHost::Keep(const links::LinkSpec& spec) {
  Slot& slot = slots_[spec.id];
  const bool has_new_data = slot.spec.data != spec.data;
  slot.spec = spec;
  if (slot.run != nullptr && !slot.run->IsOver()) {
    if (has_new_data) slot.run->SetData(spec.data);
    return;
  }
  if (slot.run != nullptr) Retire(std::move(slot.run));
  world_.timeline().Trace(
      [&] { return fmt::format("n{}: link {} starts", node_.id().value(), spec.id.name); });
  slot.run = std::make_unique<SimulatedRun>(
      SimulatedRun::Platform{.world = &world_,
                             .node = &node_,
                             .rng = &rng_,
                             .hides_positions = setup_.planted_bug == PlantedBug::kNoPositions},
      spec);
}

void LinkHost::Retire(std::unique_ptr<SimulatedRun> run) {
  retired_.emplace_back(ticked_at_ + Seconds(1), std::move(run));
}

std::vector<links::LinkId> LinkHost::Active() const {
  std::vector<links::LinkId> active;
  if (node_.IsPaused() || world_.timeline().now() > ticked_at_ + kTick) return active;
  for (const auto& [id, slot] : slots_) active.push_back(id);
  return active;
}

size_t LinkHost::CountRunning() const {
  return static_cast<size_t>(std::count_if(slots_.begin(), slots_.end(), [](const auto& each) {
    return each.second.run->is_running();
  }));
}

void LinkHost::CutAnyConnection() {
  node_.In(Duration(0), kTickLabel, [this] {
    if (slots_.empty()) return;
    const auto slot = std::next(slots_.begin(), static_cast<ptrdiff_t>(rng_.Below(slots_.size())));
    slot->second.run->Cut(rng_.OneIn(2) ? links::End::kSource : links::End::kDestination);
  });
}

}  // namespace warren::link_sim
