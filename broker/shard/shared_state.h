// SharedState: the state that all shards of a broker use.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"

#include "base/logging/logger.h"
#include "broker/access/authenticator.h"
#include "broker/accounting/loss_ledger.h"
#include "broker/catalog/queue_reconciler.h"
#include "broker/catalog/topology_publisher.h"
#include "broker/limits/alarm_state.h"
#include "broker/limits/connection_counts.h"
#include "broker/limits/login_throttle.h"
#include "broker/limits/vhost_quotas.h"
#include "broker/mqtt/store.h"
#include "broker/settings/config.h"
#include "broker/shard/reply_consumers.h"
#include "replication/sharded_node.h"

namespace warren::broker {

class ShardBroker;

// Must outlive the shards.
struct SharedState {
  const BrokerConfig* config = nullptr;
  replication::ShardedNode* node = nullptr;
  TopologyPublisher* publisher = nullptr;
  CatalogHost* catalog = nullptr;
  QueueReconciler* reconciler = nullptr;
  const base::Clock* clock = nullptr;
  std::unique_ptr<const Authenticator> authenticator;
  std::function<uint64_t()> random;  // For random() and read_resources(), see CorePlatform.
  std::function<absl::StatusOr<Resources>()> read_resources;
  std::vector<ShardBroker*> shards;  // By number.
  ConnectionCounts counts;
  VhostQuotas quotas;
  LossLedger losses;
  LoginThrottle logins;
  ReplyConsumers replies;
  mqtt::Store mqtt;
  AlarmState alarms;
  std::atomic<uint64_t> unfinished_bytes = 0;      // See UnfinishedBodies.
  std::atomic<uint64_t> recent_entries_total = 0;  // See FlowSource.
  base::Logger logger;
};

}  // namespace warren::broker
