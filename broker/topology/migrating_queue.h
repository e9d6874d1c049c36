// The exception that a migration makes for auto-delete queues.
#pragma once

#include "broker/topology/topology.h"
#include "cluster/catalog/records/records.h"
#include "cluster/parameters/migration.h"

namespace warren::broker {

// Returns whether the consumers of the queue may be moving to another cluster. The queue then
// outlives its last consumer if it has messages, so that they can follow.
inline bool IsMigrating(const Topology& topology, const cluster::Queue& queue) {
  if (queue.owner || queue.name.starts_with("amq.")) return false;  // They have no links.
  const VhostView* const vhost = topology.FindVhost(queue.vhost);
  return vhost != nullptr &&
         vhost->FindParameter("federation-upstream", cluster::kMigrationParameter) != nullptr;
}

}  // namespace warren::broker
