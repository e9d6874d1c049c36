#include "federation/broker_platform.h"

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "base/growing_timeout.h"
#include "broker/settings/cluster_name.h"
#include "cluster/catalog/records/federation_name.h"

namespace warren::federation {
namespace {

// For the answer of the queue's leader. The last answer counts until then. An answer that is older
// than the maximum says nothing about the present demand.
constexpr std::chrono::seconds kFirstDemandTimeout(5);
constexpr std::chrono::minutes kDemandTimeoutMax(5);

// Sends requests on the node's first shard, whose thread stores the answers.
class BrokerDemand final : public QueueDemand {
 public:
  BrokerDemand(replication::ShardedNode* node, const cluster::Queue& queue)
      : node_(*node), group_(queue.group), members_(queue.members) {}

  void Refresh() override {
    if (state_->is_asking.exchange(true)) return;
    node_.Post(0, [state = state_, group = group_, members = members_](replication::Shard& shard) {
      shard.Ask(group, members, replication::GetStats{}, absl::FromChrono(state->timeout.limit()),
                [state, &shard, asked_at = shard.Now()](const replication::Reply& reply) {
                  if (reply.code == absl::StatusCode::kDeadlineExceeded) {
                    state->timeout.OnTimeout();
                  } else {
                    state->timeout.OnSuccess(absl::ToChronoNanoseconds(shard.Now() - asked_at));
                  }
                  const auto* const stats = std::get_if<replication::QueueStats>(&reply.answer);
                  state->exists =
                      stats != nullptr && HasDemand(stats->counts.ready, stats->consumers);
                  state->is_asking = false;
                });
    });
  }
  bool latest() const override { return state_->exists; }

 private:
  struct State {  // Shared with the shard's thread.
    std::atomic<bool> is_asking = false;
    std::atomic<bool> exists = false;
    base::GrowingTimeout timeout{kFirstDemandTimeout,
                                 kDemandTimeoutMax};  // The shard's thread only.
  };

  replication::ShardedNode& node_;
  const replication::GroupId group_;
  const std::vector<replication::NodeId> members_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Bypasses the audit log: the records are written every few seconds, and by no user.
MoveLedger::Store StoreOf(broker::Broker* broker) {
  return {.read =
              [broker](const std::string& name) {
                const std::shared_ptr<const broker::Topology> topology = broker->topology();
                const cluster::GlobalParameter* const found = topology->FindGlobalParameter(name);
                return found == nullptr ? std::string() : found->value_json;
              },
          .write =
              [broker](cluster::GlobalParameter record, std::function<void(bool)> done) {
                broker->core().catalog().Submit(
                    0, cluster::PutGlobalParameter{std::move(record)},
                    [done = std::move(done)](const cluster::Outcome& outcome) {
                      done(!outcome.error);
                    });
              }};
}

}  // namespace

std::unique_ptr<QueueDemand> ObserveDemand(replication::ShardedNode* node,
                                           const cluster::Queue& queue) {
  return std::make_unique<BrokerDemand>(node, queue);
}

FederationProvider::Platform PlatformOf(broker::Broker* broker, std::string configured_name) {
  FederationProvider::Platform platform;
  platform.cluster_name = [name = std::move(configured_name)](const broker::Topology& topology) {
    return broker::ClusterName(topology, name);
  };
  platform.former_names = std::make_shared<FormerNames>([broker](std::string value) {
    if (!broker->topology()->site().ServesClients()) return;  // A standby gets it from its source.
    if (!broker->node().HoldsLease()) return;  // The value could replace a newer one.
    StoreOf(broker).write({cluster::kFormerNamesParameter, std::move(value)}, [](bool) {});
  });
  platform.find_bindings = [broker](const std::string& vhost, const std::string& exchange) {
    FederationProvider::Bindings bindings;
    broker->ReadCatalog([&](const cluster::Catalog& catalog) {
      const cluster::VhostContent* const content = catalog.state().FindVhost(vhost);
      if (content != nullptr) bindings = content->bindings.FromSource(exchange);
    });
    return bindings;
  };
  platform.observe_demand = [broker](const cluster::Queue& queue) {
    return ObserveDemand(&broker->node(), queue);
  };
  platform.ledger =
      std::make_shared<MoveLedger>(broker->node().identity().node.value(), StoreOf(broker));
  platform.find_queue_bindings = [broker](const cluster::Queue& queue) {
    FederationProvider::Bindings bindings;
    broker->ReadCatalog([&](const cluster::Catalog& catalog) {
      const cluster::VhostContent* const content = catalog.state().FindVhost(queue.vhost);
      if (content == nullptr) return;
      bindings = content->bindings.ToDestination(cluster::DestinationKind::kQueue, queue.name);
    });
    return bindings;
  };
  platform.has_namesake = [broker](const cluster::Queue& queue) {
    const std::shared_ptr<const broker::Topology> topology = broker->topology();
    const broker::VhostView* const vhost = topology->FindVhost(queue.vhost);
    return vhost != nullptr && vhost->FindQueue(queue.name) != nullptr;
  };
  return platform;
}

}  // namespace warren::federation
