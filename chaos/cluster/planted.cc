#include "chaos/cluster/planted.h"

namespace warren::cluster_sim {

using replication::HostBug;
using replication::SessionPlantedBug;

void Plant(PlantedBug bug, ClusterSetup& setup) {
  constexpr auto kSessionBugs = static_cast<size_t>(PlantedBug::kConfirmBeforeQuorum);
  const auto number = static_cast<size_t>(bug);
  if (bug == PlantedBug::kFixedConnectLimit) {
    setup.network.connect_bug = replication::ConnectBug::kFixedLimit;
  } else if (bug == PlantedBug::kClockCorrectionForgotten) {
    setup.liveness.clock_bug = replication::ClockBug::kCorrectionForgotten;
  } else if (number <= kSessionBugs) {
    setup.queues.planted_bug = setup.session.planted_bug = static_cast<SessionPlantedBug>(number);
  } else {
    setup.host_bug = static_cast<HostBug>(number - kSessionBugs);
  }
}

}  // namespace warren::cluster_sim
