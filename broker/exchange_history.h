// ExchangeHistory: recent messages for queues that are newly bound to an exchange.
#pragma once

#include <span>

#include "broker/ports/queue_handle.h"
#include "broker/quota_meter.h"
#include "broker/routing/recent_history.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/change.h"

namespace warren::broker {

// Stores the latest messages that were published on this node to x-recent-history exchanges, and
// publishes them to queues that are bound later. Runs on the catalog's shard, so a queue has them
// before the client learns that its binding exists.
// Thread safety: the catalog's shard only.
class ExchangeHistory {
 public:
  void Note(const cluster::Exchange& exchange, RecentMessage message);
  // Call when `topology` contains the changes.
  void OnChanges(const Topology& topology, std::span<const cluster::Change> changes,
                 QueueHandles* handles, QuotaMeter* meter);

 private:
  void OnBound(const Topology& topology, const cluster::Binding& binding, QueueHandles* handles,
               QuotaMeter* meter);

  RecentHistory history_;
};

}  // namespace warren::broker
