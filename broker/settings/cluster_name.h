#pragma once

#include <string>
#include <string_view>

#include "broker/topology/topology.h"
#include "cluster/catalog/records/command.h"

namespace warren::broker {

// The global parameter that contains the cluster's name as a JSON string, as in RabbitMQ. Set by
// the first node, by a node whose configuration names the cluster, by `set_cluster_name`, and by
// imported definitions.
inline constexpr char kClusterNameParameter[] = "cluster_name";

// The global parameter that contains the cluster's identifier, as in RabbitMQ. The identifier stays
// the same when the cluster is renamed. The first node creates it.
inline constexpr char kClusterIdParameter[] = "internal_cluster_id";

// Returns the parameter cluster_name, or `configured` if it is not set, not a string, or longer
// than 255 bytes.
std::string ClusterName(const Topology& topology, const std::string& configured);
std::string ClusterId(const Topology& topology);
// Returns whether the cluster was split off, or is the standby of such a cluster.
bool IsSplitOff(const Topology& topology);

// Returns cluster::kLinkIdParameter; ClusterId() if it is not set or invalid.
std::string ClusterIdOfLinks(const Topology& topology);
// Returns cluster::kFederationNameParameter; `own` if it is not set or invalid.
std::string FederationName(const Topology& topology, const std::string& own);

// Returns the command that gives the cluster this name.
cluster::PutGlobalParameter NameCluster(std::string_view name);

}  // namespace warren::broker
