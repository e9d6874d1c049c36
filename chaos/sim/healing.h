// Healing: the last phase of each run, in which the cluster must recover.
#pragma once

#include <functional>
#include <string_view>

#include "base/rng.h"
#include "chaos/sim/types.h"
#include "raft/node_set.h"

namespace warren::sim {

class Node;
class World;

// The liveness oracle. First, a majority recovers while the other nodes stay down: new entries must
// be committed (Progress). Then all nodes recover and the clients stop: all members must have the
// same log and have applied it, amnesiac members must recover, joint phases must end, and reads
// must be answered (Convergence). Both must happen within a limit of virtual time that is generous
// for elections.
//
// Nodes that are no longer members are stopped, as in a real cluster, where the catalog removes
// them. They may not know about their removal and would continue to ask for votes.
class Healing {
 public:
  // `world` must outlive this object.
  explicit Healing(World& world);

  void Run();

 private:
  void HealMajority();
  void HealAll();
  bool IsConverged() const;
  bool IsCaughtUp(const Node& leader, const Node& member) const;
  // Starts the nodes in `wanted` that are down, and stops all others.
  void KeepUp(const raft::NodeSet& wanted);
  void StopRemovedLeader();
  raft::NodeSet Members() const;
  raft::NodeSet MembersFor(const raft::NodeSet& those) const;
  // Waits until `done()` is true and calls `meanwhile()` frequently. Reports a violation and
  // returns false if the limit is exceeded.
  bool Await(std::string_view rule, const std::function<bool()>& done,
             const std::function<void()>& meanwhile);

  World& world_;
  base::Rng rng_;
  const Duration bound_;
};

}  // namespace warren::sim
