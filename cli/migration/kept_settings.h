// Makes the defaults of the old cluster explicit in its definitions.
#pragma once

#include <boost/json/value.hpp>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "cli/call.h"
#include "cli/migration/old_cluster.h"

namespace warren::cli {

// Adds what an export leaves out, so that the defaults of this cluster change nothing:
// - the type of each queue;
// - the default queue type of each vhost, on which declarations without a type rely;
// - for RabbitMQ 3, that quorum queues have no delivery limit by default.
absl::Status KeepSettings(const OldCluster& old, boost::json::value* definitions);

// Returns the names of the operator policies that this node gives to new virtual hosts.
absl::StatusOr<std::set<std::string>> ReadDefaultPolicies(Node& node);
// Clears them in the virtual hosts of `definitions`, unless these define them, too.
absl::Status ClearDefaultPolicies(Call& call, const boost::json::value& definitions);

}  // namespace warren::cli
