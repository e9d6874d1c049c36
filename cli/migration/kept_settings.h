// Makes the defaults of the old cluster explicit in its definitions.
#pragma once

#include <boost/json/value.hpp>

#include "absl/status/status.h"

#include "cli/migration/old_cluster.h"

namespace warren::cli {

// Adds what an export leaves out, so that the defaults of this cluster change nothing:
// - the type of each queue;
// - the default queue type of each vhost, on which declarations without a type rely;
// - for RabbitMQ 3, that quorum queues have no delivery limit by default.
absl::Status KeepSettings(const OldCluster& old, boost::json::value* definitions);

}  // namespace warren::cli
