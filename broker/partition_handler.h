// PartitionHandler: applies partition handling to a broker.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "broker/broker_core.h"
#include "cluster/partitions/guard.h"

namespace warren::broker {

// Tells cluster::PartitionGuard what this node observes, and executes its orders. Has no thread,
// and does not wait for shards: a busy one must not delay the fence.
//
// Thread safety: one thread at a time, any thread.
class PartitionHandler {
 public:
  struct Platform {
    BrokerCore* core = nullptr;  // Must outlive the handler.
    std::function<bool()> holds_lease;
    // Called with each new state. Must return after the clients of a fenced node were disconnected.
    std::function<void(cluster::ServiceState)> serve;
    cluster::PartitionPlantedBug planted_bug = cluster::PartitionPlantedBug::kNone;
  };
  // Create it when the broker serves clients.
  PartitionHandler(cluster::PartitionPolicy policy, Platform platform);

  // The interval of Look() while the node lacks a majority, or a partition is being healed.
  static constexpr absl::Duration kLookInterval = absl::Milliseconds(50);
  // Returns when to call it again. Also call it as soon as the node's lease or the reachability of
  // any node has changed. It takes microseconds.
  absl::Duration Look();

  // Returns the members of the cluster, as of a second ago.
  std::vector<cluster::Member> members() const;

 private:
  void FetchMembers();
  void Execute(const cluster::Order& order);

  // Written by the catalog's shard, which may do that after the handler was destroyed.
  struct FromCatalog {
    absl::Mutex mutex;
    std::vector<cluster::Member> members ABSL_GUARDED_BY(mutex);
    cluster::CatchUpNumber caught_up ABSL_GUARDED_BY(mutex);
  };

  const Platform platform_;
  BrokerCore& core_;
  cluster::PartitionGuard guard_;
  base::MonotonicTime members_again_;
  const std::shared_ptr<FromCatalog> from_catalog_ = std::make_shared<FromCatalog>();
};

}  // namespace warren::broker
