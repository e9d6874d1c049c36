// Adapts the definitions of this cluster to a RabbitMQ.
#pragma once

#include <boost/json/value.hpp>

#include "absl/status/status.h"

#include "cli/migration/findings.h"
#include "cli/migration/migration.h"

namespace warren::cli {

// Removes the settings that this version of RabbitMQ would refuse, and adds a row for everything
// that it cannot do. The user of the URL keeps its password
// and permissions, and gets all permissions in the vhosts where it has none.
absl::Status AdaptToRabbitMq(const Migration& migration, boost::json::value* definitions,
                             Findings* findings);

}  // namespace warren::cli
