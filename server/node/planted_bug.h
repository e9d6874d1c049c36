// Planted bugs of a whole server, which show that the suites of warren-chaos can fail.
#pragma once

#include <array>
#include <string_view>

#include "cluster/partitions/planted_bug.h"

namespace warren::broker {
struct BrokerConfig;
}  // namespace warren::broker

namespace warren::replication {
struct NodeConfig;
}  // namespace warren::replication

namespace warren::server {

// The values of `warrend --planted-bug`. The programs of the packages do not have this option.
inline constexpr std::array<std::string_view, 12> kPlantedBugNames = {
    "fenced-late",          "confirm-before-quorum",
    "lease-lost-on-attach", "publish-applied-twice",
    "unfinished-unlimited", "descriptor-leaked",
    "slower-with-age",      "request-without-ticket",
    "clock-step-ignored",   "clock-correction-forgotten",
    "stalled-leader-stays",
    "late-backend",  // Not a bug: adds the users of broker/testing/late_backend.h.
};

// Each function enables the bug `name` if it belongs to this part of the server.
void PlantBug(std::string_view name, broker::BrokerConfig* broker, replication::NodeConfig* node);
cluster::PartitionPlantedBug PartitionBugOf(std::string_view name);

}  // namespace warren::server
