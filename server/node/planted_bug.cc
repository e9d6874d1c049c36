#include "server/node/planted_bug.h"

#include "broker/settings/config.h"
#include "replication/node.h"

#ifdef WARREN_PLANTED_BUGS
#include "broker/testing/late_backend.h"
#endif

namespace warren::server {

void PlantBug(std::string_view name, broker::BrokerConfig* broker, replication::NodeConfig* node) {
  using replication::SessionPlantedBug;
  SessionPlantedBug& session = broker->handles.session.planted_bug;
  if (name == "confirm-before-quorum") session = SessionPlantedBug::kConfirmBeforeQuorum;
  if (name == "lease-lost-on-attach") session = SessionPlantedBug::kLeaseLostOnAttach;
  if (name == "publish-applied-twice") session = SessionPlantedBug::kPublishAppliedTwice;
  node->queues.planted_bug = session;
  if (name == "stalled-leader-stays") node->host_bug = replication::HostBug::kStalledLeaderStays;
  if (name == "request-without-ticket")
    node->host_bug = replication::HostBug::kRequestWithoutTicket;
  replication::ClockBug& clock = node->liveness.clock_bug;
  if (name == "clock-step-ignored") clock = replication::ClockBug::kStepIgnored;
  if (name == "clock-correction-forgotten") clock = replication::ClockBug::kCorrectionForgotten;
#ifdef WARREN_PLANTED_BUGS
  if (name == "late-backend") {
    broker->auth_chains = [make = broker->auth_chains](const broker::TopologyFn& topology) {
      broker::AuthChains chains = make(topology);
      chains.clients.insert(chains.clients.begin(), broker::StartLateBackend(topology));
      return chains;
    };
  }
#endif
  if (name == "unfinished-unlimited")
    broker->planted_bug = broker::PlantedBug::kUnfinishedUnlimited;
  if (name != "descriptor-leaked" && name != "slower-with-age") return;
  broker->planted_bug = name == "descriptor-leaked" ? broker::PlantedBug::kDescriptorLeaked
                                                    : broker::PlantedBug::kSlowerWithAge;
  broker->alarms.interval = absl::Milliseconds(500);  // Makes the bug visible within a minute.
}

cluster::PartitionPlantedBug PartitionBugOf(std::string_view name) {
  using cluster::PartitionPlantedBug;
  return name == "fenced-late" ? PartitionPlantedBug::kFencedLate : PartitionPlantedBug::kNone;
}

}  // namespace warren::server
