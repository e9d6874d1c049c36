// Runtime parameters in the format of RabbitMQ's API.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

#include "cluster/catalog/records/records.h"
#include "management/request.h"

namespace warren::management {

boost::json::object ParameterRow(const cluster::Parameter& parameter);

// Returns whether the caller may neither see nor change parameters with this name, or their links.
bool IsHiddenParameter(const Request& request, std::string_view name);

}  // namespace warren::management
