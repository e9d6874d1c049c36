// LivenessMonitor: sends and receives heartbeats, and tells the shards which nodes are alive.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/threads/mailbox.h"
#include "base/threads/signal.h"
#include "replication/host/shard/shard_item.h"
#include "replication/liveness/liveness.h"
#include "replication/log/log_store.h"
#include "replication/protocol/versions.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// Runs on its own thread, so that neither a busy shard nor a slow disk delays heartbeats. It passes
// events of the transport to Liveness, and the resulting changes to the shards.
//
// Thread safety: any thread, except for Start() and Stop().
class LivenessMonitor {
 public:
  struct Platform {
    NodeId self;
    Incarnation incarnation;
    const base::Clock* clock = nullptr;  // The machine's.
    base::Logger logger;
    std::function<void(NodeChanged)> tell;  // Reports a change of one node to all shards.
    std::function<void(ReachChanged)> reach;
    std::function<void(ClockChanged)> clock_changed;
    std::function<void(bool)> lease;  // Called when this node gains or loses its lease.
    std::function<std::vector<uint64_t>()> progress;  // Returns a progress counter for each shard.
    ClockRecord stored_clock = {};
    // Must not wait for the disk.
    std::function<void(const ClockRecord&)> store_clock = [](const ClockRecord&) {};
    uint32_t protocol_max = kProtocolMax;  // This node's.
    // These two must not wait for the disk. They may be null if the node has no log.
    std::function<log::LogProgress()> log_progress = nullptr;
    std::function<void()> probe_log = nullptr;
  };

  LivenessMonitor(const LivenessConfig& config, Platform platform);
  ~LivenessMonitor();

  void Start(Transport* transport);  // `transport` must outlive Stop().
  void Stop();

  // `peers` may include this node. If `voters` is empty, all peers vote.
  void SetPeers(const std::vector<PeerAddress>& peers, std::vector<NodeId> voters);
  void SetLogClock(absl::Time zero);  // See ClockChoice::SetLog().
  void OnBeat(NodeId from, const base::Bytes& body);
  void OnConnected(NodeId peer, StreamClass stream);
  void OnStreamLost(NodeId peer, StreamClass stream);
  void OnDisconnected(NodeId peer, StreamClass stream, const absl::Status& why);

  // Returns the node's name for logs, or its number if it was never a peer.
  std::string NameOf(NodeId node) const;
  // Returns the reachability of all nodes as of the last change.
  Matrix view() const;
  Connectivity connectivity() const;
  bool HoldsLease() const;
  ClusterClocks OwnClocks();
  base::Signal& changed() { return changed_; }  // For changes of view() and HoldsLease().

 private:
  struct Peers {
    std::vector<NodeId> nodes;
    std::vector<NodeId> voters;
  };
  struct Lost {
    NodeId peer;
    StreamClass stream = StreamClass::kControl;
    // If empty, the peer's stream to this node was lost, not this node's stream to the peer.
    std::string why = {};
  };
  struct Opened {
    NodeId peer;
  };
  struct Unreachable {
    NodeId peer;
    std::string why;
  };
  struct WakeUp {};
  using Item = std::variant<Peers, Heartbeat, Lost, Opened, Unreachable, WakeUp>;

  void Post(Item item);
  void Loop();
  void On(const Peers& item);
  void On(const Heartbeat& beat);
  void On(const Lost& item);
  void On(const Opened& item);
  void On(const Unreachable& item);
  void On(const WakeUp&) {}
  void NotifyChanges();
  void WatchLog();
  void LogStalls(const Connectivity& before, const Connectivity& now) const;
  void Log(const Connectivity& now);
  void Log(const NodeChanged& change);
  void NotifyClocks(const std::optional<ClusterClocks>& chosen);
  void Send(std::vector<std::pair<NodeId, Heartbeat>> beats);

  const Platform platform_;
  Transport* transport_ = nullptr;
  base::Mailbox<Item> mailbox_;
  std::atomic<size_t> unhandled_ = 0;  // Items that were posted and are not handled yet.
  base::Signal changed_;
  Connectivity logged_;        // Used by the thread only.
  std::vector<NodeId> peers_;  // Used by the thread only.
  // Used by the thread only. Errors of the control streams.
  absl::flat_hash_map<NodeId, std::string> why_broken_;
  // Used by the thread only. The zeros of the wall clocks, as they were last logged.
  std::optional<absl::Time> own_wall_;
  std::optional<absl::Time> cluster_wall_;
  bool does_clock_differ_ = false;
  std::atomic<bool> stopping_ = false;
  mutable absl::Mutex mutex_;
  Liveness liveness_ ABSL_GUARDED_BY(mutex_);
  base::MonotonicTime wakes_at_ ABSL_GUARDED_BY(mutex_);  // When the thread wakes by itself.
  // Includes former peers.
  absl::flat_hash_map<NodeId, std::string> names_ ABSL_GUARDED_BY(mutex_);
  std::vector<NodeId> nodes_ ABSL_GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace warren::replication
