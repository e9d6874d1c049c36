// ExchangeHistory: recent messages for queues that are newly bound to an exchange.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/logging/logger.h"
#include "broker/ports/queue_handle.h"
#include "broker/quotas/quota_meter.h"
#include "broker/routing/recent_history.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/change.h"

namespace warren::broker {

// Stores the latest messages that were published on this node to x-recent-history exchanges, and
// publishes them to queues that are bound later. Runs on the catalog's shard, so a queue has them
// before the client learns that its binding exists.
//
// A history waits for the quotas of its vhost, and counts as its memory meanwhile. If the vhost has
// no memory to spare either, or very many histories wait, the rest is skipped, and a warning is
// logged.
//
// Thread safety: the catalog's shard only.
class ExchangeHistory {
 public:
  struct Platform {  // All pointers must outlive this object.
    QueueHandles* handles = nullptr;
    VhostQuotas* quotas = nullptr;
    QuotaMeter* meter = nullptr;
    base::Logger log{};
  };
  explicit ExchangeHistory(Platform platform);
  ~ExchangeHistory();

  void Note(const cluster::Exchange& exchange, RecentMessage message);
  // Call when `topology` contains the changes.
  void OnChanges(const Topology& topology, std::span<const cluster::Change> changes);
  void Tick();  // Call about once a second.

 private:
  class Replay;
  void OnBound(const Topology& topology, const cluster::Binding& binding);

  const Platform platform_;
  RecentHistory history_;
  uint64_t batch_bytes_ = 0;                 // Of the batches that have no answer yet.
  std::map<std::string, uint64_t> skipped_;  // Messages by vhost, since the last Tick().
  std::map<std::string, uint32_t> waiting_;  // Replays by vhost. Tick() counts them again.
  std::vector<std::unique_ptr<Replay>> replays_;
};

}  // namespace warren::broker
