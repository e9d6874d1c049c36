// Node: a simulated node with the real failure detector and partition handling.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.h"
#include "chaos/partitions/replica.h"
#include "chaos/partitions/setup.h"
#include "chaos/partitions/store.h"
#include "cluster/partitions/guard.h"
#include "replication/liveness/liveness.h"

namespace warren::partition_sim {

struct World;

// The store, the clock and a part of the applied entries survive a restart of the process.
class Node {
 public:
  Node(World& world, size_t index);

  void Start();
  void Kill();
  void Pause();
  void Resume();
  bool IsAlive() const { return life_ != nullptr; }
  bool IsAwake() const { return IsAlive() && !life_->is_paused; }
  uint64_t lives() const { return lives_; }

  using Evidence = std::function<void(replication::Liveness&, cluster::MonotonicTime now)>;
  void Hear(const Evidence& evidence);
  // Applies committed entries of the catalog, at most a few.
  void FollowCatalog();

  // --- State for other parts of the simulation
  bool Suspects(size_t peer) const { return IsAwake() && life_->suspects[peer]; }
  cluster::ServiceState service_state() const {
    return IsAlive() ? life_->guard.service_state() : cluster::ServiceState::kStarting;
  }
  bool ServesClients() const { return IsAlive() && !cluster::IsFenced(service_state()); }
  const Store& store() const { return store_; }
  const Replica& replica() const { return *replica_; }

  // --- Requests of clients. They have no effect if the node cannot execute them now.
  void Publish(const std::string& queue);
  void DeclareQueue(const std::string& name, bool is_durable);
  void DeclareExchange(const std::string& name, const std::string& type);
  void Bind(const std::string& exchange, const std::string& queue);

 private:
  struct Life {
    Life(const World& world, size_t index, uint64_t number);
    replication::Liveness liveness;
    cluster::PartitionGuard guard;
    std::vector<bool> suspects;
    std::deque<Evidence> unheard;  // Received while the process is paused.
    bool is_paused = false;
    bool is_started = false;
    cluster::CatchUpNumber caught_up;
    bool has_news = true;  // New input for the guard.
    bool is_stepping = false;
    uint64_t wake = 0;
    uint64_t in_flight = 0;  // Messages that are being stored in a queue.
  };

  cluster::MonotonicTime LocalNow() const;
  Duration Until(cluster::MonotonicTime local) const;
  Duration Lateness();
  // Runs the action if the same process still runs, and when it is not paused.
  void Later(Duration delay, std::function<void()> action);
  void StepSoon();
  void Step();
  void Look();
  void Execute(const cluster::Order& order);
  void CatchUp(cluster::CatchUpNumber number, size_t entries);
  void News();
  // Defines the object in the overlay if the node has no majority. Returns true if it is new.
  bool Define(const cluster::Command& command);

  World& world_;
  const size_t index_;
  const cluster::NodeId id_;
  base::Rng rng_;
  int64_t clock_zero_ = 0;     // In nanoseconds.
  int64_t clock_pace_ = 1000;  // Nanoseconds of its clock per microsecond.
  uint64_t lives_ = 0;
  Store store_;
  std::unique_ptr<Replica> replica_;
  std::unique_ptr<Life> life_;  // Null: the process is dead.
};

}  // namespace warren::partition_sim
