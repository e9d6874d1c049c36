// ModelCluster: simulated nodes that only exchange heartbeats, with faults of the network and of
// processes, and oracles that know the whole state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "replication/liveness/liveness.h"

namespace warren::replication::testing {

// Microseconds of the simulation. Nodes cannot see this time.
using WorldTime = int64_t;
inline constexpr WorldTime kMillisecond = 1000;

// The oracles, checked after every event:
//
//   safety   No node holds its lease while a majority of voters suspects it. Suspicions that result
//            from a broken stream between two running nodes do not count, because one side may
//            notice it later.
//   justice  A node suspects a peer only if connections to the peer are refused, or if the last
//            heartbeat is older than `suspect_after` or than a broken stream. These two reasons do
//            not count if the node itself was suspended just before.
//   pauses   After a pause as long as a lease, a node holds no lease, and the first Advance()
//            reports that.
//   rest     NextDeadline() never makes a node run repeatedly at the same time.
//
// The clock of each node has its own zero and its own speed, up to 1 % off.
class ModelCluster {
 public:
  ModelCluster(uint64_t seed, std::vector<LivenessConfig> configs);

  void RunWithFaults(absl::Duration time);
  void EndFaults();  // Ends all faults: links work, and paused or stopped nodes run again.
  void RunWithoutFaults(absl::Duration time);
  // Breaks both streams between two nodes; they are opened again within milliseconds.
  void ResetSomeStreams();

  // Adds this time to the delay of every message from now on.
  void SlowDown(absl::Duration by) { extra_delay_ = absl::ToInt64Microseconds(by); }

  uint32_t LargestFactor() const;
  bool AllTrustAll() const;
  bool AllHoldTheirLease() const;

  const std::vector<std::string>& violations() const { return violations_; }
  // Numbers of events, so that a test can check that they occurred.
  struct Counts {
    uint64_t suspected = 0, trusted = 0, restarted = 0, leases_lost = 0, pauses = 0;
  };
  const Counts& counts() const { return counts_; }

  static constexpr WorldTime kDelayMax = 20'000;

 private:
  enum class ItemKind { kBeat, kLost, kOpened, kUnreachable };
  struct Item {
    ItemKind kind = ItemKind::kBeat;
    size_t from = 0;
    Heartbeat beat;
  };
  enum class EventKind { kArrive, kWake, kResume, kRestart, kTryOpen };
  struct Event {
    EventKind kind = EventKind::kWake;
    size_t node = 0;
    uint64_t life = 0;  // The process that the event is for; 0: any.
    size_t peer = 0;
    uint64_t wake = 0;  // The event is ignored if another one was planned since.
    Item item;
  };
  // The knowledge of a simple observer on a node about a peer.
  struct Heard {
    std::optional<std::pair<Incarnation, uint64_t>> last;
    MonotonicTime at;
    bool lost = false;         // A stream broke since then.
    bool unreachable = false;  // The peer was unreachable since then.
    bool reset = false;        // A stream broke since then, although both nodes were running.
    bool suspected = false;
  };
  struct Node {
    std::optional<Liveness> liveness;  // Empty if the node is stopped.
    LivenessConfig config;
    int64_t zero = 0;     // Nanoseconds.
    int64_t pace = 1000;  // Nanoseconds of the node's clock per microsecond of the simulation.
    uint64_t life = 0;
    uint32_t factor_max = 1;  // The largest timeout factor that the node has used.
    bool paused = false;
    WorldTime paused_at = 0;
    std::deque<Item> mailbox;  // For a paused node.
    bool lease_told = false;
    bool must_lose = false;  // The next Advance() must report the loss of the lease.
    MonotonicTime advanced_at;
    uint64_t wake = 0;
    WorldTime stepped_at = -1;
    int steps_at_once = 0;
    std::vector<Heard> heard;
    std::vector<WorldTime> cut_until;  // For each other node: until when the link to it is cut.
    // Arrival time of the last item for each node, since streams keep the order.
    std::vector<WorldTime> last_arrival;
    std::vector<bool> open;  // For each node: whether the stream to it is open.
  };

  NodeId IdOf(size_t node) const { return NodeId(node + 1); }
  MonotonicTime LocalTime(const Node& node) const;
  WorldTime ToWorld(const Node& node, MonotonicTime local) const;
  bool Works(size_t from, size_t to) const { return nodes_[from].cut_until[to] <= now_; }
  void Violate(size_t node, const std::string& what);

  void Schedule(WorldTime at, Event event) { events_.emplace(std::pair(at, ++order_), event); }
  void Plan(WorldTime at, EventKind kind, size_t node, size_t peer = 0);
  void Deliver(size_t from, size_t to, Item item);
  void RunUntil(WorldTime end);
  void Handle(const Event& event);
  void Receive(size_t node, const Item& item);
  void Step(size_t node);
  void JudgeChanges(size_t node, const Liveness::Changes& changes);
  void SendBeats(size_t node);
  void TryOpen(size_t from, size_t to);

  void MakeFault();
  void Cut(size_t from, size_t to, WorldTime time);
  void Pause(size_t node, WorldTime time);
  void Resume(size_t node);
  void Kill(size_t node, WorldTime time);
  void Start(size_t node);
  void Reset(size_t a, size_t b);
  void CheckLeases();

  base::Rng rng_;
  std::vector<Node> nodes_;
  WorldTime now_ = 0;
  uint64_t order_ = 0;
  std::map<std::pair<WorldTime, uint64_t>, Event> events_;
  bool faulty_ = false;
  WorldTime extra_delay_ = 0;
  std::vector<std::string> violations_;
  Counts counts_;
};

}  // namespace warren::replication::testing
