// Connects FederationProvider with the broker of this node.
#pragma once

#include <memory>
#include <string>

#include "broker/broker.h"
#include "federation/provider.h"

namespace warren::federation {

// Observes a queue through the first shard of `node`, which must outlive the result.
std::unique_ptr<QueueDemand> ObserveDemand(replication::ShardedNode* node,
                                           const cluster::Queue& queue);

// `configured_name`: the cluster's name in the configuration file. A name that was set with
// set_cluster_name takes precedence. `broker` must outlive the provider.
FederationProvider::Platform PlatformOf(broker::Broker* broker, std::string configured_name);

}  // namespace warren::federation
