// Node: replicated queues and state machines as a library. The main interface for brokers.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/threads/loop_waiter.h"
#include "queue/config.h"
#include "replication/host/config.h"
#include "replication/host/identity.h"
#include "replication/host/removed_groups.h"
#include "replication/host/shard/shard.h"
#include "replication/host/threads/dispatcher.h"
#include "replication/host/threads/entry_reader.h"
#include "replication/host/threads/liveness_monitor.h"
#include "replication/host/threads/machine_clock.h"
#include "replication/host/threads/shard_thread.h"
#include "replication/liveness/liveness.h"
#include "replication/log/config.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/memory/memory_log.h"
#include "replication/log/memory/split_log.h"
#include "replication/log/threaded_log.h"
#include "replication/session/dead_letter_sink.h"
#include "replication/session/queue_events.h"
#include "replication/session/queue_replica.h"
#include "replication/sharded_node.h"
#include "replication/transport/factory.h"
#include "replication/transport/transport.h"

namespace warren::replication {

class HeldOutput;

struct NodeConfig {
  std::string directory;  // Contains all data of this node. Created if missing.
  std::string cluster;    // Nodes only connect to nodes of the same cluster.
  std::string name;       // Unique in the cluster; must be in the node's certificate.
  NodeId node;  // 0: choose a random id at the first start, and store it in the directory.
  // Set this if `node` was drawn for this directory, so that no earlier directory has had it.
  bool is_id_new = false;
  ShardNo shards = 0;  // Number of event loops; 0: one per core.
  // The latest protocol version that this node announces. While a node announces an earlier one,
  // the cluster uses that, and nodes with an earlier release can join.
  uint32_t protocol_max = kProtocolMax;

  // The peers that are already known; SetPeers() replaces them later. Without peers, the node
  // counts as a cluster of one: it holds its lease and uses its own clock immediately.
  std::vector<PeerAddress> peers;

  HostConfig host;
  log::LogConfig log;  // `directory` is set by the node.
  LivenessConfig liveness;
  QueueReplicaConfig queues;
  HostBug host_bug = HostBug::kNone;  // Only for tests.

  // Returns all faults of the configuration, not only the first one.
  std::vector<std::string> Faults() const;
};

struct DeclareOptions {
  // kInMemory: the queue uses no disk. It has exactly one replica, and is lost with all messages
  // when that node stops. Its group id cannot be used again.
  Durability durability = Durability::kOnDisk;
  absl::Duration timeout = absl::Seconds(10);
  // The caller knows that the number has never been used. A majority of the members then suffices;
  // otherwise all nodes must answer. See CreateUnlessLed().
  bool is_new = false;
};

struct NodePlatform {
  const base::Clock* clock = nullptr;  // Null: the system's clock.
  // If it is set, it replaces `clock`, and the node makes it follow the cluster's wall clock.
  base::AgreedClock* agreed_clock = nullptr;
  base::Logger logger;
  TransportFactory transport;              // OverGrpc(), or InProcessHub::Join.
  DeadLetterSink* dead_letters = nullptr;  // Null: dead letters are dropped.
  QueueEvents* queue_events = nullptr;     // Null: no events.
  // One object for each shard, which waits for events on the shard's thread. So the thread can also
  // serve sockets. The objects must outlive the node. If empty, the shards only wait for posted
  // items.
  std::vector<base::LoopWaiter*> waiters;
  // The kinds of state machines besides queues. For a SimpleMachine use Replicate().
  MachineKinds machines;
  // Called once, on any thread, when the disk has failed; nothing is durable from then on. By
  // default the process is aborted.
  std::function<void(const absl::Status&)> failed;
};

// Thousands of replicated queues with one log on disk and one set of streams:
//
//     sessions, groups            peers
//          | |                      |
//        shards  <--- dispatcher --- transport
//          | |            |
//          log  ----------+   completions
//
// Sessions and groups belong to a shard and may be used only on its thread; Post() runs a task
// there.
//
// Thread safety: any thread.
class Node final : public ShardedNode {
 public:
  // Recovers the data in the directory and starts the node. Returns an error if the directory
  // belongs to another node or cluster, if its data is damaged beyond repair or has a group of an
  // unregistered kind, or if the configuration has faults. The message says what to do.
  static absl::StatusOr<std::unique_ptr<Node>> Open(NodeConfig config, NodePlatform platform);
  // Stops the node.
  ~Node() override;

  // ---- ShardedNode

  const NodeIdentity& identity() const override { return identity_; }
  ShardNo shards() const override { return static_cast<ShardNo>(shards_.size()); }
  void Post(ShardNo shard, ShardTask task) override;
  void SetPeers(std::vector<PeerAddress> peers, std::vector<NodeId> voters) override;
  void SetPeers(std::vector<PeerAddress> peers) { SetPeers(std::move(peers), {}); }
  Matrix Reachability() const override { return watch_->view(); }
  uint32_t ProtocolOf(NodeId peer) const override;
  size_t QueuedBytesFor(NodeId peer) const override;
  log::DiskSpace GetDiskSpace() const override { return split_log_->GetDiskSpace(); }
  void WantDiskSpace(bool wanted) override { split_log_->WantDiskSpace(wanted); }

  // ---- For threads that are not shards

  // Runs `task` on the shard and waits until it has finished. Must not be called on a shard.
  void Do(ShardNo shard, absl::AnyInvocable<void(Shard&)> task);

  // Creates a group of any kind on its voters, unless it exists. Safe to call at each start, also
  // on a node that was wiped. Must not be called on a shard. Ignores `options.durability`.
  absl::Status CreateGroup(GroupSpec spec, DeclareOptions options = {});
  // Creates a queue on `members` and waits until it is available. If the queue exists, applies the
  // configuration. Must not be called on a shard. Returns INVALID_ARGUMENT for an invalid
  // configuration, or for a queue in memory with more than one member. Returns FAILED_PRECONDITION
  // if the group id was used before, or if the queue exists with another durability.
  absl::Status DeclareQueue(GroupId group, const std::vector<NodeId>& members,
                            const queue::QueueConfig& config, DeclareOptions options = {});
  // Deletes a queue with all its messages. Its group id cannot be used again.
  absl::Status DeleteQueue(GroupId group, const std::vector<NodeId>& members,
                           absl::Duration timeout = absl::Seconds(10));

  std::vector<GroupView> ListGroups();
  bool HoldsLease() const { return watch_->HoldsLease(); }
  Connectivity connectivity() const { return watch_->connectivity(); }
  // Emitted when the result of Reachability() or HoldsLease() has changed.
  base::Signal& reachability_changed() { return watch_->changed(); }
  log::LogStats LogStatistics() { return split_log_->GetStats(); }
  const Transport& transport() const { return *transport_; }
  const log::Recovery& recovery() const { return recovery_; }

 private:
  Node(NodeConfig config, NodePlatform platform);
  absl::Status Start();
  void MakeWatch();
  void MakeHeldOutput();
  absl::Status StartShards();
  absl::Status RecoverGroups(RemovedGroups::Start start);
  void Stop();

  class Ports;

  NodeConfig config_;
  NodePlatform platform_;
  base::SystemClock system_clock_;
  NodeIdentity identity_;
  log::Recovery recovery_;
  std::unique_ptr<Dispatcher> dispatcher_;
  std::unique_ptr<log::PosixFileSystem> files_;
  std::unique_ptr<ClockFile> clock_file_;
  std::unique_ptr<log::ThreadedLog> log_;
  std::unique_ptr<log::MemoryLog> memory_log_;
  std::unique_ptr<log::SplitLog> split_log_;  // Combines log_ and memory_log_.
  RemovedGroups removed_groups_{HostBug::kNone};
  std::vector<std::unique_ptr<EntryReader>> readers_;
  std::atomic<Transport*> open_transport_ = nullptr;  // transport_, while shards may use it.
  std::unique_ptr<HeldOutput> held_;
  std::vector<std::unique_ptr<Ports>> ports_;  // One for each shard.
  std::vector<std::unique_ptr<ShardThread>> shards_;
  std::unique_ptr<LivenessMonitor> watch_;
  std::unique_ptr<Transport> transport_;
};

}  // namespace warren::replication
