// The status of shovels in the format of RabbitMQ's management API.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "broker/topology/topology.h"
#include "links/link_status.h"

namespace warren::shovel {

// "starting", "running", "paused" or "terminated". A shovel that has failed is "terminated" until
// it runs again.
std::string_view StateOf(const links::LinkStatus& status);
// "dynamic" or "static"; empty for a link that is not a shovel.
std::string TypeOf(const links::LinkStatus& status);
// "2026-12-21 2:49:58", in UTC.
std::string TimeText(absl::Time time);

// Returns the status of a shovel that `node` runs. URIs are without credentials.
boost::json::object StatusJson(const links::LinkStatus& status, std::string_view node);
// Returns the fields of a shovel that are known although no node runs it.
boost::json::object DefinitionJson(const cluster::Parameter& definition);

}  // namespace warren::shovel
