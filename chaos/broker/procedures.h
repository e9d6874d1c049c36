// Procedures: executes the procedures of operators that can lose data, or take it back in time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"

#include "base/rng.h"
#include "chaos/broker/world.h"

namespace warren::broker_sim {

// See docs/operations.md and docs/clusters.md.
enum class Procedure : uint8_t {
  kEmptyDisk,        // A node starts without data, and takes the place of the member of its name.
  kForgetNode,       // forget_cluster_node, as after force_reset. Then a new node joins.
  kResetNode,        // The same, after the node's replicas have moved: reset --for-good.
  kRecoverMajority,  // Most nodes are lost, and the remaining ones were behind.
  kRestoreNode,      // One node gets an earlier copy of its data directory.
  kRestoreCluster,   // All nodes do.
  kNewCluster,       // All nodes start without data. The cluster then admits no users.
  kHealPartition,    // One node is cut off, and creates definitions that may lose in the merge.
  // Two disks are lost, so only some queues lose their majority: recover_majority without names.
  // Requires: five nodes.
  kRecoverQueues,
  // After kRecoverMajority, the lost nodes run instead of the others, until they are superseded.
  kLostNodesReturn,
  kRestoreOldRole,  // kRestoreCluster, with directories from before a promotion.
};
inline constexpr std::array<std::string_view, 11> kProcedureNames = {
    "empty_disk",     "forget_node",       "reset_node",      "recover_majority",
    "restore_node",   "restore_cluster",   "new_cluster",     "heal_partition",
    "recover_queues", "lost_nodes_return", "restore_old_role"};

constexpr std::string_view NameOf(Procedure procedure) {
  return kProcedureNames[static_cast<size_t>(procedure)];
}

// Returns the procedure that has this effect on a cluster of one node.
Procedure ForSingleNode(Procedure procedure);

// Takes the same steps as operations/ and server/cluster/, which need threads. The cluster has no
// other faults meanwhile, because a second loss could destroy data that the procedure promises to
// keep. Its users continue.
class Procedures {
 public:
  struct Hooks {
    std::function<void()> on_loss;  // Called whenever data is about to be destroyed.
    std::function<bool()> promote;  // For kRestoreOldRole. Returns false after a violation.
  };
  // `world` and `rng` must outlive the object.
  Procedures(World* world, base::Rng* rng, Hooks hooks);

  // Returns when the cluster has all its nodes and replicas again; false after a violation.
  bool Run(Procedure procedure);

 private:
  using Positions = std::vector<size_t>;  // In World::nodes().

  bool RunSteps(Procedure procedure);
  bool ReplaceNode(Procedure procedure);
  bool Evacuate(NodeId node);
  bool Replace(const Positions& positions, const std::vector<NodeId>& lost);
  bool RecoverMajority(Procedure procedure);
  bool RecoverWithoutNames();
  bool LetLostNodesReturn(const Positions& lost);
  void BeginHistory();
  bool GoOnAlone(replication::GroupId id);
  std::string RecoverQueues();
  bool Restore(Procedure procedure);
  bool RenewRestoreSalt();
  void CutOffANode();

  Positions DrawPositions(size_t count);
  void Stop(const Positions& positions);
  std::vector<NodeId> Destroy(const Positions& positions);  // Returns the lost nodes.
  bool Forget(const std::vector<NodeId>& lost);
  bool Join(const Positions& positions);
  bool AwaitRedundancy();
  std::string WhyNotRedundant() const;
  std::string WhyIncomplete(replication::GroupId id, const std::vector<NodeId>& members) const;
  // `what_is_missing` may act, and returns an empty text when the step is complete.
  bool Await(absl::FunctionRef<std::string()> what_is_missing);
  bool Wait(Duration low, Duration high);
  Node& At(size_t position) const { return *world_.nodes()[position]; }
  BrokerProcess& Member() const;  // The running node whose catalog is the most advanced.
  const cluster::State& Catalog() const { return world_.CatalogOf(Member().node()); }

  World& world_;
  base::Rng& rng_;
  const Hooks hooks_;
  std::set<size_t> stopped_;                  // Await() starts all other nodes.
  std::set<replication::GroupId> recovered_;  // Groups that were told to go on alone.
};

}  // namespace warren::broker_sim
