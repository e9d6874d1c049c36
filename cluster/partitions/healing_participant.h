// HealingParticipant: the contribution of one node to healing.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "base/growing_timeout.h"
#include "cluster/partitions/observation.h"
#include "cluster/partitions/order.h"
#include "cluster/partitions/outage.h"

namespace warren::cluster {

// Compares the replicated state of healing with this node's state and returns the orders for the
// node's next step. Orders are repeated from time to time until the log shows their result, because
// proposals can be lost. Thread safety: use it on one thread at a time.
class HealingParticipant {
 public:
  HealingParticipant(NodeId self, Incarnation life, PartitionPlantedBug bug)
      : self_(self), life_(life), bug_(bug) {}

  // True if this node is on a losing side and must not serve clients now.
  bool MustStopServing(const Observation& seen) const;

  // `heals`: begin healing automatically, without a command of an operator.
  void Observe(const Observation& seen, const Outage& outage, bool heals,
               std::vector<Order>* orders);

  MonotonicTime NextDeadline() const { return next_; }

 private:
  std::optional<Order> NextOrder(const Observation& seen, const Outage& outage, bool heals) const;
  std::optional<Order> NextOrderForSeal(const Observation& seen) const;
  ClaimSide Claim(const Observation& seen, const Outage& outage) const;
  bool ShouldGiveUp(const Observation& seen) const;

  const NodeId self_;
  const Incarnation life_;
  const PartitionPlantedBug bug_;

  std::optional<Order> ordered_;  // The last order and when it may be repeated.
  MonotonicTime next_;
  HealingRound round_;  // The last observed round and when it was first seen.
  MonotonicTime round_seen_at_;
  // Until a round is decided. The losing side serves no clients meanwhile, so it has a maximum.
  base::GrowingTimeout round_timeout_{std::chrono::seconds(20), std::chrono::minutes(10)};
  bool is_round_late_ = false;
  HealingRound handed_over_;  // During this run of the process.
};

}  // namespace warren::cluster
