// Runtime parameters in the format of RabbitMQ's API.
#pragma once

#include <boost/json/object.hpp>

#include "cluster/catalog/records.h"

namespace warren::management {

boost::json::object ParameterRow(const cluster::Parameter& parameter);

}  // namespace warren::management
