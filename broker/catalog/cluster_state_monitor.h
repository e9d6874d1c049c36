// ClusterStateMonitor: exchanges alarms, maintenance mode and protocol versions between the nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/logging/logger.h"
#include "broker/catalog/catalog_host.h"
#include "broker/limits/alarms.h"
#include "replication/host/shard/shard.h"
#include "replication/sharded_node.h"

namespace warren::broker {

// Each node writes its state to the catalog. An alarm of one node stops publishers on all nodes,
// because their messages could be stored on that node. Nodes in maintenance mode lead nothing.
//
// During an upgrade, all nodes write the formats of the older program: the cluster uses the latest
// protocol version that every member supports, including those that are down. An active site also
// waits for its standby, which applies the same entries.
//
// Thread safety: the catalog's shard only.
class ClusterStateMonitor {
 public:
  struct Platform {
    CatalogHost* catalog = nullptr;
    replication::ShardedNode* node = nullptr;
    replication::Shard* shard = nullptr;
    base::Logger logger;
    // Called with the nodes in maintenance mode when they change.
    std::function<void(const std::vector<replication::NodeId>&)> drained;
    std::function<void(const Alarms&)> alarms;  // The combined alarms of all reachable nodes.
    std::function<void(uint32_t)> protocol;     // The version that the cluster uses.
  };
  explicit ClusterStateMonitor(Platform platform) : platform_(std::move(platform)) {}

  // Call about once a second, and when this node's alarms have changed.
  void Tick(const Alarms& own);
  // Call at the start, and when the catalog has changed: until the shards know the protocol
  // version, they send requests without tickets.
  void FollowProtocol();
  uint32_t SupportedProtocol() const;  // By all members. Requires: the node has the catalog.
  void SetStandbyProtocol(uint32_t version) { standby_protocol_ = version; }  // 0: unknown.
  // A later Tick() writes them to the catalog, when all nodes support streams.
  void Advertise(const cluster::StreamAddresses& addresses) { addresses_ = addresses; }
  // A later Tick() writes it to the catalog if it has changed much and a policy mirrors queues.
  void SetDiskRoom(uint64_t bytes) { disk_room_ = bytes; }

 private:
  void Submit(const cluster::MemberRecord& known, const Alarms& own);
  bool MustReportRoom(const cluster::MemberRecord& known) const;
  void RaiseProtocol(const cluster::State& state);

  const Platform platform_;
  std::vector<replication::NodeId> drained_;
  Alarms alarms_;
  std::optional<cluster::StreamAddresses> addresses_;
  std::optional<uint64_t> disk_room_;
  bool is_submitting_ = false;
  uint32_t protocol_ = 0;
  uint32_t standby_protocol_ = 0;
  bool is_raising_ = false;
  bool has_reported_waiting_ = false;
};

}  // namespace warren::broker
