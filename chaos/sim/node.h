// Node: a simulated node, the host of one core.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "base/rng.h"
#include "chaos/sim/boundary.h"
#include "chaos/sim/disk.h"
#include "chaos/sim/machine.h"
#include "chaos/sim/message_pool.h"
#include "chaos/sim/oracles/member_view.h"
#include "chaos/sim/wakeup.h"
#include "raft/core/core.h"
#include "raft/event.h"
#include "raft/output.h"

namespace warren::sim {

class World;

// Performs the duties of a host (raft/output.h) with a simulated disk and network, and crashes at
// the requested points. It has these states:
//
//     down --Start--> running --Pause--> paused
//       ^                |  <--Resume--     |
//       +----- Crash ----+-----------------+
//
// Only the content of the disk survives a crash. A paused node simulates a stopped process:
// incoming events wait, and its disk continues to work.
class Node final : public MemberView {
 public:
  // Initially down. `world` must outlive this object.
  Node(raft::NodeId id, DiskImage image, World& world);

  void Start();                     // Requires: the node is down.
  void Crash();                     // Requires: the node is up.
  void Pause() { paused_ = true; }  // Requires: the node is running.
  void Resume();                    // Requires: the node is paused.
  bool IsUp() const { return core_.has_value(); }
  bool IsPaused() const { return IsUp() && paused_; }
  bool IsRunning() const { return IsUp() && !paused_; }

  // The node will crash when it next reaches this boundary.
  void ArmCrash(Boundary boundary) { armed_ = boundary; }
  void DisarmCrash() { armed_.reset(); }

  // Handles a wakeup that this node has scheduled.
  void Wake(const Wakeup& wakeup);

  // Passes a request of a client or an operator to the core. Requires: the node is running.
  raft::StepResult Ask(const raft::Event& event);

  // Returns the time of this node's wall clock.
  raft::LogTime WallClock() const;
  void SetTick(Duration tick) { tick_ = tick; }
  void JumpClock(Duration by) { clock_offset_ += by; }

  raft::NodeId id() const override { return id_; }
  uint64_t life() const override { return life_; }
  raft::RoleState role() const override;
  raft::Term term() const override;
  raft::Index commit() const override;
  raft::Index applied() const override;
  raft::EntryId last() const override;
  std::optional<raft::Term> TermAt(raft::Index index) const override;
  const raft::Membership& membership() const override;
  const DiskImage& disk() const override { return disk_.image(); }

  Disk& mutable_disk() { return disk_; }
  const raft::Core& core() const { return *core_; }  // Requires: the node is up.
  const Machine& machine() const { return machine_; }

 private:
  // A write and the messages that wait for it.
  struct PendingWrite {
    DiskWrite write;            // Submitted to the disk when all bodies are available.
    base::IntervalSet missing;  // Bodies to fetch before that.
    raft::WriteTicket ticket;
    bool must_store = false;
    // Messages to send when the write is durable.
    absl::InlinedVector<MessagePool::Place, 4> after;
    raft::SnapshotRef installed;  // A snapshot from the leader that is part of this write.
    raft::SnapshotRef taken;      // A snapshot taken by this node that is part of this write.
    raft::Index compact_to;
  };

  // node.cc: start, crash, time and incoming events.
  absl::StatusOr<raft::Core> Recover(const raft::Config& config);
  raft::StepResult Step(const raft::Event& event);
  void OnDelivered(MessagePool::Place place);
  void OnTick();
  void WatchOthers();
  bool HoldsLease() const;
  void OnReported(uint64_t key);
  void RequestPoll();
  void Poll();
  // Crashes the node if ArmCrash() has selected this boundary. Returns whether it crashed.
  bool Dies(Boundary boundary);
  Wakeup Remind(WakeupKind kind, uint64_t key = 0) const;

  // node_output.cc: the duties of a host.
  void Perform();
  void Store();
  void Pump();
  void OnSynced();
  void CompleteOldest();
  void SendNow();
  void StartApplying();
  void Apply(size_t entries_max);
  bool ApplyConfig(const raft::Entry& entry);
  void MaybeSnapshot();
  void MaybeEvict();

  // node_bodies.cc: entries that are not in memory.
  void StartLoads();
  void OnLoaded(uint64_t key);
  void StartFetch();
  void OnFetch();
  Node* PickSource(raft::Index snapshot);
  // Returns the entry at `index` for a node that installs a snapshot; nullopt if this node cannot
  // provide it.
  struct Body {
    const raft::Entry* entry = nullptr;  // Null: the entry is no longer live.
  };
  std::optional<Body> Serve(raft::Index index) const;

  const raft::NodeId id_;
  World& world_;
  base::Rng rng_;
  Disk disk_;
  uint64_t life_ = 0;
  Duration tick_;
  Duration clock_offset_{0};
  std::optional<Boundary> armed_;
  bool paused_ = false;

  // State of one life.
  std::optional<raft::Core> core_;
  raft::Output output_;
  bool poll_due_ = false;
  std::vector<Wakeup> backlog_;       // Events received while paused.
  std::deque<PendingWrite> pending_;  // Oldest first.
  size_t submitted_ = 0;              // The number of pending writes that the disk has received.
  bool fetch_due_ = false;
  std::deque<raft::Entry> to_apply_;
  bool apply_due_ = false;
  Machine machine_;
  raft::Index snapshot_at_;     // Index of the latest snapshot taken or installed.
  bool members_added_ = false;  // Members were added since that snapshot.
  std::map<uint64_t, raft::LoadRequest> loads_;
  uint64_t next_load_ = 0;
  // The life of the leader's node when this node first followed it; 0 if unknown.
  uint64_t leader_life_ = 0;
  bool suspected_ = false;     // This node suspects the leader (Liveness::kNode).
  std::optional<bool> lease_;  // The last lease state reported to the core.
};

}  // namespace warren::sim
