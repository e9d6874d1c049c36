#pragma once

#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "broker/broker_core.h"
#include "broker/catalog/link_roster.h"

namespace warren::links {

// This node's permission to run links of the cluster. The catalog's leader grants it for a short
// time, together with the list of all nodes that have it (broker/catalog/link_roster.h). An answer
// counts only when this node's catalog is as recent as the leader's. So all nodes that run links
// have the same links and the same list of nodes, apart from changes within the last lease.
//
// The lease grows with the timeout factor of the failure detector. A node uses its own factor for
// its lease, and the largest factor of any node for the handover.
//
// Thread safety: one thread at a time, any thread.
class LinkLease {
 public:
  static constexpr absl::Duration kRenewInterval = absl::Milliseconds(100);

  explicit LinkLease(broker::BrokerCore* core) : core_(*core) {}  // `core` must outlive the lease.

  // Call every kRenewInterval while this node can run links. Does not wait for the answer,
  // nor for those to earlier calls: a lease would then have to last for two round trips.
  void Renew();
  // Returns the nodes that may run links; none if the lease has expired.
  std::vector<replication::NodeId> Nodes() const;
  // Returns how long a node must wait before it starts a link. After this time, all other nodes
  // have stopped the link: they have received the new list, or their leases have expired. The
  // result can change during the wait, and the largest one counts.
  absl::Duration Handover() const;

 private:
  // Written by the catalog's shard, which may do that after the lease was destroyed.
  struct Grant {
    absl::Mutex mutex;
    base::MonotonicTime asked_at ABSL_GUARDED_BY(mutex);
    absl::Duration length ABSL_GUARDED_BY(mutex);
    std::vector<replication::NodeId> nodes ABSL_GUARDED_BY(mutex);
  };

  absl::Duration OwnLength() const;
  bool IsClustered() const { return core_.shared().config->cluster.IsEnabled(); }

  broker::BrokerCore& core_;
  base::MonotonicTime renew_at_;  // A longer lease is renewed less often.
  const std::shared_ptr<Grant> grant_ = std::make_shared<Grant>();
};

}  // namespace warren::links
