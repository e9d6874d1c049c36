// PartitionGuard: decides whether a node serves its clients during partitions.
#pragma once

#include <chrono>
#include <vector>

#include "base/growing_timeout.h"
#include "cluster/partitions/healing_participant.h"
#include "cluster/partitions/observation.h"
#include "cluster/partitions/order.h"
#include "cluster/partitions/outage.h"
#include "cluster/partitions/planted_bug.h"
#include "cluster/partitions/policy.h"

namespace warren::cluster {

// Create one per start of the process. Call Observe() whenever the observed state has changed, and
// at NextDeadline(), and execute the returned orders in sequence. The first ChangeServiceState
// arrives when the node has a majority, or has had none for `provisional_after`. Until that order,
// the node may serve clients.
//
//   mode                 with a majority      without one
//   pause_minority       serves               is fenced
//   pause_if_all_down    like autoheal if it reaches a listed node; else fenced, even with majority
//   autoheal, ignore     serves               is kReduced at first, and kProvisional after a delay
//
// A partial partition does not fence nodes that have a majority. A listed node also counts as
// reached if it is reachable through another node. In the modes that fence, service_state() is
// kStarting until the first majority, but only a ChangeServiceState order disconnects clients.
//
// A node has a majority if it holds the lease and its catalog has applied all changes made before
// the lease began. The lease expires before the other nodes continue without this one.
//
// This class does not close connections, send messages, wait, or modify overlays.
//
// Thread safety: use it on one thread at a time.
class PartitionGuard {
 public:
  // Requires: `policy` is valid, that is, policy.Faults() is empty.
  PartitionGuard(PartitionPolicy policy, NodeId self, Incarnation life,
                 PartitionPlantedBug bug = PartitionPlantedBug::kNone);

  std::vector<Order> Observe(Observation seen);

  ServiceState service_state() const { return service_state_; }
  // Returns when to call Observe() again if nothing changes before.
  MonotonicTime NextDeadline() const;

 private:
  ServiceState Decide(const Observation& seen) const;
  ServiceState StateWithoutMajority(const Observation& seen) const;
  bool ReachesListed(const Observation& seen) const;
  void FollowLease(const Observation& seen);
  void FollowCatalog(const Observation& seen, std::vector<Order>* orders);

  const PartitionPolicy policy_;
  const NodeId self_;
  const PartitionPlantedBug bug_;

  ServiceState service_state_ = ServiceState::kStarting;
  bool has_ordered_ = false;   // An order has reported service_state_.
  bool has_majority_ = false;  // Holds the lease, and the catalog has caught up.
  bool had_majority_ = false;  // At least once during this run.
  bool was_started_ = false;
  // When the node lost the lease, or when it started. Only meaningful without a lease.
  MonotonicTime alone_since_;
  bool held_lease_ = true;                 // As of the last observation.
  MonotonicTime provisional_at_ = kNever;  // kNever if the time has passed.
  CatchUpNumber catch_up_{1};              // Of the current or the next lease.
  MonotonicTime catch_up_again_ = kNever;  // When to repeat the order; kNever if none is pending.
  // Earlier orders remain valid, so frequent repetitions would only add to the load.
  base::GrowingTimeout catch_up_interval_{std::chrono::seconds(1), std::chrono::seconds(30)};
  uint64_t connections_ = 0;  // As of the last observation without a fence.
  Outage outage_;
  HealingParticipant healing_;
};

}  // namespace warren::cluster
