// Nemesis: injects faults into the cluster.
#pragma once

#include <vector>

#include "base/rng.h"
#include "chaos/cluster/setup.h"
#include "chaos/cluster/worst_moment.h"
#include "chaos/nodes/faults.h"

namespace warren::cluster_sim {

class World;

// Injects the kinds of faults that the setup enables, and restarts processes that ended.
//
// The faults never destroy so much that a loss of messages would be legitimate. Stored data is
// damaged on only one machine per run, and only if all groups have at least three members. A
// machine is lost together with its disk at most once per run, and only if no other data is lost.
class Nemesis {
 public:
  explicit Nemesis(World* world);

  void Start();
  void Stop() { running_ = false; }
  bool IsDone() const { return !running_ && !worst_moment_.is_under_way(); }
  void OnProcessEnds(Node& node);
  bool MayLose() const;  // Whether a machine may lose synced data.

 private:
  void Schedule(FaultKind kind);
  void Strike(FaultKind kind);
  void StepClock();
  void Transfer();
  void MoveGroup();
  void Replace();
  void Decay();
  void LoseLog();
  void RemoveGroup();

  World* const world_;
  base::Rng rng_;
  node_sim::Faults faults_;
  WorstMoment worst_moment_;
  bool running_ = false;
  NodeId frail_;  // The machine whose data is damaged, and whose clock is set months ahead.
  bool has_died_ = false;  // A machine was lost together with its disk.
};

}  // namespace warren::cluster_sim
