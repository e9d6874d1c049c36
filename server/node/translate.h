// Converts the configuration to the configurations of the node's parts.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "net/settings.h"
#include "server/config/config.h"

namespace warren::broker {
struct BrokerConfig;
}  // namespace warren::broker

namespace warren::replication {
struct NodeConfig;
}  // namespace warren::replication

namespace warren::shovel {
struct StaticShovel;
}  // namespace warren::shovel

namespace warren::server {

// Returns "warren@name", for metrics and clients.
std::string FullNodeName(const Config& config);
// Fills in the values that depend on the machine: the node's name, the number of event loops, and
// the address of a pod.
Config Completed(Config config);

// Reads the definitions. Errors name the file, or the key of an invalid value.
absl::StatusOr<broker::BrokerConfig> BrokerConfigOf(const Config& config,
                                                    const std::string& version);
replication::NodeConfig NodeConfigOf(const Config& config);
// Errors name the shovel.
absl::StatusOr<std::vector<shovel::StaticShovel>> ShovelsOf(const Config& config);

}  // namespace warren::server
