// Formats the status of a node or cluster as JSON. The output has the fields of the admin API, and
// repeats values under RabbitMQ's field names.
#pragma once

#include <string>

#include "proto/admin.pb.h"

namespace warren::cli {

std::string StatusJson(const admin::v1::NodeStatus& status);
std::string ClusterStatusJson(const admin::v1::ClusterStatus& status);

}  // namespace warren::cli
