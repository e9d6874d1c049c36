// The state of links in the format of RabbitMQ's management API.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "federation/link_data.h"
#include "links/link_status.h"

namespace warren::federation {

// "starting", "running", "error", "paused" or "shutdown".
std::string_view StateOf(const links::LinkStatus& status);
// Returns true for all states except "starting" and "running".
bool IsDown(std::string_view state);

// Returns the time in RabbitMQ's format and in UTC: "2026-12-21 3:14:07".
std::string TimeText(absl::Time time);

// Returns the fields of a link that are known although no node runs it.
boost::json::object DefinitionJson(const links::LinkId& id, const FederationLink& link);
// Returns the status of a link that `node` runs. Requires: it is a federation link.
boost::json::object LinkJson(const links::LinkStatus& status, std::string_view node);

}  // namespace warren::federation
