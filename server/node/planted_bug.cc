#include "server/node/planted_bug.h"

#include "broker/config.h"
#include "replication/node.h"

namespace warren::server {

void PlantBug(std::string_view name, broker::BrokerConfig* broker, replication::NodeConfig* node) {
  using replication::SessionPlantedBug;
  SessionPlantedBug& session = broker->links.session.planted_bug;
  if (name == "confirm-before-quorum") session = SessionPlantedBug::kConfirmBeforeQuorum;
  if (name == "lease-lost-on-attach") session = SessionPlantedBug::kLeaseLostOnAttach;
  if (name == "publish-applied-twice") session = SessionPlantedBug::kPublishAppliedTwice;
  node->queues.planted_bug = session;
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
