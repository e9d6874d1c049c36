#include "server/cluster/partition_controller.h"

#include <utility>

#include "base/threads/thread_name.h"

namespace warren::server {
namespace {

// After the start, missing heartbeats mean nothing for this time.
constexpr absl::Duration kSettling = absl::Seconds(3);

cluster::PartitionPolicy PolicyOf(const ClusterSettings& settings) {
  cluster::PartitionPolicy policy;
  policy.mode = *cluster::FindPartitionMode(settings.partition_handling);
  policy.listed = settings.preferred_nodes;
  policy.recovers_by_itself = settings.recovers_by_autoheal;
  return policy;
}

}  // namespace

PartitionController::PartitionController(const ClusterSettings& settings, Platform platform)
    : platform_(std::move(platform)),
      handler_(PolicyOf(settings),
               {.core = &platform_.broker->core(),
                .holds_lease = [this] { return platform_.broker->node().HoldsLease(); },
                .serve = [this](cluster::ServiceState service_state) { Serve(service_state); },
                .planted_bug = platform_.planted_bug}),
      records_from_(platform_.clock->Now() + kSettling) {}

void PartitionController::Start() {
  thread_ = std::thread([this] { Run(); });
}

void PartitionController::Stop() {
  if (!thread_.joinable()) return;
  stops_ = true;
  changes_.Interrupt();
  thread_.join();
}

void PartitionController::Run() {
  base::NameThisThread("fence");
  const base::Signal::Subscription subscription =
      platform_.broker->node().reachability_changed().Subscribe([this] { changes_.TryPost({}); });
  do {
    std::vector<std::monostate> seen;
    changes_.Drain(&seen);
    const absl::Duration pause = handler_.Look();
    Record();
    changes_.Wait(pause);
  } while (!stops_);
}

void PartitionController::Record() {
  if (platform_.clock->Now() < records_from_) return;
  const replication::Node& node = platform_.broker->node();
  const replication::Matrix matrix = node.Reachability();
  platform_.partitions->Observe(cluster::Reach(matrix, node.identity().node), handler_.members());
}

void PartitionController::Serve(cluster::ServiceState service_state) {
  platform_.log.Info("partition.state_changed", {{"as", cluster::ServiceStateName(service_state)}});
  platform_.serve(service_state);
}

}  // namespace warren::server
