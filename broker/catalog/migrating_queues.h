// Keeps the links of a migration when a node takes its non-durable queues with it.
//
// Only a link keeps RabbitMQ from deleting an auto-delete queue when its consumer moves, and a link
// needs the queue of this cluster. No client declares that again while the consumer is still there.
#pragma once

#include <optional>

#include "broker/catalog/catalog_host.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/state.h"

namespace warren::broker {

// Returns a command that declares `queue` again on `home`, with its bindings; nullopt if no
// migration needs it. Call before the queue is deleted, and call Redeclare() afterwards.
std::optional<cluster::Batch> RedeclarationOf(const cluster::VhostContent& vhost,
                                              const cluster::Queue& queue, cluster::NodeId home,
                                              cluster::Incarnation incarnation);

// Submits such a command. Logs a failure, and retries until the migration of the vhost has ended.
// Must be called on the catalog's shard.
void Redeclare(cluster::Batch batch, CatalogHost* catalog, replication::Shard* shard,
               absl::Duration retry_after = absl::Seconds(1));

}  // namespace warren::broker
