// NodeTasks: the work that a broker does once for its node, not for each shard.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "broker/catalog/cluster_state_monitor.h"
#include "broker/catalog/replicas/member_replacer.h"
#include "broker/catalog/temporary_queue_remover.h"
#include "broker/events/system_event_publisher.h"
#include "broker/limits/resource_monitor.h"
#include "broker/quotas/count_exchange.h"
#include "broker/shard/exchange_history.h"
#include "broker/shard/shared_state.h"

namespace warren::broker {

class SiteHost;
struct SiteContext;

// Watches the node's resources and the members of the cluster, tells the other nodes about them,
// and keeps the connections to the other site. Only the object on the catalog's shard gets ticks.
//
// Thread safety: its shard only.
class NodeTasks {
 public:
  // All pointers are borrowed.
  struct Platform {
    SharedState* shared = nullptr;
    replication::Shard* shard = nullptr;
    QueueHandles* handles = nullptr;
    QuotaMeter* meter = nullptr;
    SystemEventPublisher* events = nullptr;
    // These must reach all shards.
    std::function<void(const std::vector<replication::NodeId>&)> set_drained;
    std::function<void(const Alarms&)> set_alarms;
  };

  // Sets SiteContext::supported_protocol itself.
  NodeTasks(const Platform& platform, SiteContext site);
  ~NodeTasks();

  void Tick();
  mqtt::Duties DutiesForMqtt();

  ResourceMonitor& resources() { return resources_; }
  ClusterStateMonitor& members() { return members_; }
  CountExchange& counts() { return counts_; }
  ExchangeHistory& history() { return history_; }
  SiteHost& sites() { return *sites_; }
  // Returns the topology of the previous call.
  std::shared_ptr<const Topology> Follow(std::shared_ptr<const Topology> topology) {
    return std::exchange(followed_, std::move(topology));
  }

 private:
  ResourceMonitor::Platform ResourcePlatform(SystemEventPublisher* events);
  void SetDefaultMemoryQuota(const AlarmState::Seen& seen);

  SharedState* const shared_;
  replication::Shard* const shard_;
  std::shared_ptr<const Topology> followed_ = Topology::Empty();
  ExchangeHistory history_;
  CountExchange counts_;
  ResourceMonitor resources_;
  ClusterStateMonitor members_;
  MemberReplacer replacer_;
  TemporaryQueueRemover remover_;
  std::unique_ptr<SiteHost> sites_;
};

}  // namespace warren::broker
