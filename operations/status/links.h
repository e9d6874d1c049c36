// Shovels and federation links.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "operations/context/context.h"
#include "operations/statistics/samples.h"

namespace warren::operations {

// Returns the links of a component in Report::links. A link that is defined, but that no node
// reports, has no node and no counters. Its state is "starting" if all nodes are in service, and
// otherwise "unknown".
Report ListLinks(const Context& context, std::string_view component);
// Returns the links of this node; none if their thread is stuck.
LinkSamples SampleLinks(const Host& host);
// Adds a row to Report::critical for each link that would lose messages if this node stopped.
void AddLingeringLinks(const Context& context, Report* report);
// Returns whether a node runs the link and has restarted it. `node`: only this one; empty: any.
// Returns UNAVAILABLE if a node that may run the link does not answer.
absl::StatusOr<bool> RestartLink(const Context& context, const links::LinkId& id,
                                 const std::string& node = "");
// Returns the definition of a dynamic shovel, or null.
std::shared_ptr<const cluster::Parameter> FindShovel(const Context& context,
                                                     const std::string& vhost,
                                                     const std::string& name);

}  // namespace warren::operations
