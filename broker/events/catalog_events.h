// Events about changes of the catalog.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "broker/events/event.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/change.h"

namespace warren::broker {

// Returns the events for these changes, with RabbitMQ's names. `before` is the topology before the
// changes; it distinguishes new objects from changed ones. Passwords are omitted, and so are values
// of parameters, because they may contain passwords.
std::vector<Event> EventsOf(std::shared_ptr<const Topology> before,
                            std::span<const cluster::Change> changes);

}  // namespace warren::broker
