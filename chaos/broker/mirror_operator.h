// MirrorOperator: an operator who mirrors queues, and changes their policies and types.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/rng.h"
#include "chaos/broker/setup.h"
#include "chaos/nodes/timeline.h"
#include "cluster/catalog/records/command.h"

namespace warren::broker_sim {

class World;

// Adds three classic queues with their users to a run: a durable one, a non-durable one, and a
// durable one whose type changes. They must keep all confirmed messages. So a queue has at least
// three replicas if it is not durable, or if a disk may lose data. Otherwise, its policy is also
// cleared.
//
// Must outlive the last event that the world runs.
class MirrorOperator {
 public:
  explicit MirrorOperator(World* world);

  // Call before the faults begin. Returns false if the queues do not get their replicas.
  bool Start();
  void StopChanging() { is_changing_ = false; }
  // Call after an Ending, and run another one afterwards. Stops the home of the non-durable queue.
  // Each queue with three replicas must still confirm messages.
  void CheckLossOfANode();

  uint64_t policy_changes() const { return policy_changes_; }
  uint64_t type_changes() const { return type_changes_; }

 private:
  enum class Replicas : uint8_t { kThreeOrMore, kAny };
  cluster::Command DrawPolicy(const std::string& queue, Replicas replicas);
  bool SetFirstPolicies();
  bool DeclareQueues();
  void ChangeForEver();
  const cluster::Queue* FindQueue(const std::string& name) const;
  bool HasItsReplicas(const std::string& name) const;
  bool Await(std::string_view rule, const std::string& otherwise,
             const node_sim::Timeline::Condition& holds);

  World* const world_;
  base::Rng rng_;
  bool is_changing_ = true;
  // Submitted commands; faults may prevent their execution.
  uint64_t policy_changes_ = 0;
  uint64_t type_changes_ = 0;
};

}  // namespace warren::broker_sim
