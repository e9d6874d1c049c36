// Limits of virtual hosts in the format of RabbitMQ's runtime parameters.
#pragma once

#include <boost/json/object.hpp>
#include <optional>

#include "cluster/catalog/records/records.h"

namespace warren::management {

// Returns the parameter `limits` of the component `vhost-limits`, or nullopt if no limit is set.
std::optional<boost::json::object> LimitsParameter(const cluster::Vhost& vhost);

}  // namespace warren::management
