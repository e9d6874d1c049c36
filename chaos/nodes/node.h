// Node: a simulated machine with a process that can end and restart.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/rng.h"
#include "chaos/nodes/log_checker.h"
#include "chaos/nodes/network.h"
#include "chaos/nodes/node_owner.h"
#include "chaos/nodes/timeline.h"
#include "replication/host/removed_groups.h"
#include "replication/host/shard/shard.h"
#include "replication/liveness/liveness.h"
#include "replication/log/disk/testing/simulated_disk.h"
#include "replication/log/log_engine.h"
#include "replication/log/memory/memory_log.h"
#include "replication/log/memory/split_log.h"
#include "rocksdb/env.h"

namespace warren::node_sim {

using replication::GroupKind;
using replication::Incarnation;
using replication::ShardNo;

// Replaces replication::Node, with events instead of threads. Shards, log and Liveness are real.
// Events trigger the log's writes and maintenance. Reads finish after a delay, in a different
// order. The code that connects threads in a real node (host/dispatcher.cc,
// host/liveness_monitor.cc, host/entry_reader.cc) is replaced here, so it is not tested.
//
//   node.cc        starting and ending, timing of events
//   node_log.cc    the log
//   node_watch.cc  other nodes
class Node final : public Endpoint, public replication::ShardPorts, public log::LogListener {
 public:
  // Shared by all nodes of a run. Must outlive them.
  struct Ground {
    const NodeSetup* setup = nullptr;
    Timeline* timeline = nullptr;
    Network* network = nullptr;
    NodeOwner* owner = nullptr;
  };
  Node(NodeId id, const Ground& ground);
  ~Node() override;

  NodeId id() const { return id_; }
  bool IsUp() const { return process_ != nullptr; }
  bool IsPaused() const { return paused_; }
  bool IsGone() const { return gone_; }    // Permanently.
  uint64_t life() const { return life_; }  // Counts the starts.
  Incarnation incarnation() const { return incarnation_; }

  // ---- Faults

  void Start();
  void Kill();
  // Cuts the power immediately, or during the n-th disk operation from now on.
  void CutPower(uint64_t after_changes);
  void Pause();
  void Resume();
  void Discard();                   // Permanently removes the machine with its disk.
  void Revive() { gone_ = false; }  // The machine was not lost after all.
  void LoseLog();                   // Deletes everything except the identity. Requires: not IsUp().
  struct Directory {
    std::unique_ptr<log::SimulatedDisk> disk{};
    replication::ClockRecord clock_file{};
    Incarnation incarnation{};
  };
  Directory SaveDirectory();  // Cuts the power, and returns a copy of the data directory.
  void RestoreDirectory(Directory saved);  // Requires: not IsUp().
  void StepWall(absl::Duration by);
  // Faults of the disk, until RepairDisk().
  void SlowDown(Duration delay) { disk_delay_ = delay; }  // Of each operation.
  void FillDisk(uint64_t bytes_free);
  // The log completes no write for this time, or until the process ends. 0 ends that.
  void HangDisk(Duration lasts) { disk_hangs_until_ = timeline_->now() + lasts; }
  // Makes the next operation of this kind on the log's segments fail. If that ends the process, the
  // machine restarts, too: it is unknown what a failed sync has left on the disk.
  void FailDisk(log::DiskOperation operation);
  void RepairDisk();
  // Call when the node's disk was damaged or its log was lost. The errors that the node logs about
  // that are then no violations.
  void SetDamaged() { damaged_ = true; }
  bool IsDamaged() const { return damaged_; }
  void CalmDown();  // From now on, power and disk do not fail, and the process is not paused.

  // ---- Functions for clients and tests

  // Runs a task on a shard. It never runs if the process ends before.
  void Do(ShardNo shard, replication::ShardTask task);
  void SetPeers(const std::vector<NodeId>& nodes) { SetPeers(nodes, nodes); }
  void SetPeers(std::vector<NodeId> nodes, std::vector<NodeId> voters);
  // Runs an action after `delay`, if the process still runs. While it is paused, the action waits.
  void In(Duration delay, uint64_t label, Timeline::Action action);

  // ---- State

  ShardNo shards() const;
  ShardNo ShardOfGroup(GroupId group) const;
  replication::Shard& shard(ShardNo shard);  // Requires: IsUp(), like the following functions.
  const replication::Group* Find(GroupId group);
  log::LogEngine& log();
  log::SimulatedDisk& disk() { return *disk_; }
  const replication::Liveness& liveness() const;
  const base::Clock& clock() const { return clock_; }
  base::Logger logger() { return base::Logger(&pipeline_); }

  // ---- Endpoint, ShardPorts, LogListener

  void OnFrame(NodeId from, StreamClass stream, std::vector<base::Bytes> messages) override;
  void OnStreamLost(NodeId from, StreamClass stream) override;
  void OnConnected(NodeId peer, StreamClass stream) override;
  void OnDisconnected(NodeId peer, StreamClass stream, const absl::Status& why) override;

  bool SendToPeer(NodeId to, StreamClass stream, base::BytesChain message) override;
  size_t message_bytes_max() const override { return setup_.message_bytes_max; }
  void SendToShard(ShardNo shard, replication::ShardItem item) override;
  void Read(replication::ReadJob job) override;
  void SetLogClock(absl::Time zero) override;

  void OnCompleted(std::span<const log::Completion> completions) override;
  void OnRetirementNear(std::span<const raft::GroupId> groups) override;
  void OnFailed(const absl::Status& why) override;
  void OnSpace(bool short_of_space) override;

 private:
  struct ShardSlot {
    std::unique_ptr<replication::Shard> shard;
    std::vector<replication::ShardItem> items;
    std::optional<Time> pass_at;
    uint64_t pass_token = 0;
    uint64_t progress = 0;
  };
  struct Process {  // The state that is lost when the process ends.
    std::unique_ptr<log::LogEngine> log;
    std::unique_ptr<log::MemoryLog> memory_log;
    std::unique_ptr<log::SplitLog> split_log;  // Combines both.
    std::unique_ptr<replication::RemovedGroups> removed_groups;
    std::vector<ShardSlot> shards;
    std::unique_ptr<replication::Liveness> liveness;
    std::vector<NodeId> peers;
    uint64_t watch_token = 0;
    Time reader_busy_until;  // For DiskSetup::read_per_entry.
    bool round_due = false;
    bool maintenance_due = false;
    bool failed = false;  // The log has failed.
    std::vector<Timeline::Action> while_paused;
  };

  // node.cc
  absl::Status Open();
  replication::MachineKinds Machines();
  void OpenShards();
  absl::Status RecoverGroups(const log::Recovery& recovery);
  void End(Network::EndNotice notice);
  void SyncClock();
  // Returns whether an injected fault explains that the process does not start.
  bool MayRefuse(const absl::Status& why) const;
  void Run(Timeline::Action& action);
  void Post(ShardNo shard, replication::ShardItem item);
  template <typename Item>
  void PostToAll(const Item& item) {
    for (ShardNo shard = 0; shard < shards(); ++shard) Post(shard, item);
  }
  void PassIn(ShardNo shard, Duration delay);
  void Pass(ShardNo shard);
  Duration UntilDue(base::MonotonicTime at) const;
  uint64_t Label(uint64_t what) const { return what << 32 | id_.value(); }

  // node_log.cc
  absl::Status OpenLog(log::Recovery* recovery);
  void KickLog();
  bool DiskHangs() const { return timeline_->now() < disk_hangs_until_; }
  bool HasDiskHungRecently() const;
  void Round();
  void KickMaintenance(Duration delay);
  void MaintainForEver();

  // node_watch.cc
  void Tell(const replication::NodeChanged& item);
  void NotifyChanges();
  void ReadClocks();

  const NodeId id_;
  const NodeSetup& setup_;
  Timeline* const timeline_;
  Network* const network_;
  NodeOwner* const owner_;
  base::Rng rng_;
  base::Rng secrets_;  // For the log's random numbers.
  int64_t drift_ppm_ = 0;
  base::ManualClock clock_;
  replication::ClockRecord clock_file_;
  LogChecker log_checker_;
  base::LogPipeline pipeline_;
  std::unique_ptr<log::SimulatedDisk> disk_;
  std::unique_ptr<rocksdb::Env> env_;

  std::unique_ptr<Process> process_;
  uint64_t life_ = 0;
  Incarnation incarnation_;  // Equals life_, unless a directory was restored.
  bool paused_ = false;
  bool gone_ = false;
  bool damaged_ = false;
  bool disk_fails_ = false;
  bool disk_is_full_ = false;
  Duration disk_delay_{0};
  Time disk_hangs_until_;
};

}  // namespace warren::node_sim
