#pragma once

#include <span>

#include "base/logging/logger.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/change.h"

namespace warren::broker {

// Logs a warning for each new queue and each policy with settings that RabbitMQ accepts but that
// have no effect, such as "x-queue-mode" and "ha-sync-mode". `before` is the topology before the
// changes.
void WarnOfIneffectiveSettings(const Topology& before, std::span<const cluster::Change> changes,
                               const base::Logger& logger);

}  // namespace warren::broker
