// World: a simulated cluster and its time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "chaos/seed_runs/event_queue.h"
#include "chaos/seed_runs/trace_hash.h"
#include "chaos/sim/beats.h"
#include "chaos/sim/message_pool.h"
#include "chaos/sim/nemesis.h"
#include "chaos/sim/network.h"
#include "chaos/sim/node.h"
#include "chaos/sim/oracles/checker.h"
#include "chaos/sim/setup.h"
#include "chaos/sim/stats.h"
#include "chaos/sim/wakeup.h"
#include "chaos/sim/workload.h"

namespace warren::sim {

// The users of random numbers. Each has its own stream, so that a change in one of them does not
// affect the others.
enum class RngUse : uint64_t {
  kNode = 1,
  kDisk,
  kNetwork,
  kReports,
  kNemesis,
  kWorkload,
  kHealing
};

// Feedback to a sender from a broken or completed stream.
struct Report {
  // kLost and kDelivered refer to a snapshot.
  enum class Kind : uint8_t { kUnreachable, kLost, kDelivered };
  Kind kind = Kind::kUnreachable;
  raft::NodeId peer{};

  uint64_t ToKey() const { return peer.value() * 4 + static_cast<uint64_t>(kind); }
  static Report FromKey(uint64_t key) {
    return {.kind = static_cast<Kind>(key % 4), .peer = raft::NodeId(key / 4)};
  }
};

// Returns, for example, "append from n1 to n2, term 4, 17@4 + 2 entries, commit 15".
std::string Describe(const raft::Message& message);

// Contains the event queue, the nodes, the network, the faults and the oracles, all in one thread.
// Equal setups produce identical runs with equal trace hashes.
//
// Runs until it is stopped or an oracle reports a violation.
class World {
 public:
  using TraceSink = std::function<void(std::string_view line)>;

  explicit World(const RunSetup& setup, TraceSink trace = nullptr);
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Simulates `duration`, or less if an oracle reports a violation.
  void Run(Duration duration);

  // Ends all current faults and injects no new ones. Nodes that are down stay down; paused nodes
  // continue.
  void CalmDown();

  // ---- For the parts of the world ----
  const RunSetup& setup() const { return setup_; }
  Time now() const { return now_; }
  base::Rng MakeRng(RngUse use, raft::NodeId node = {}) const;
  void Wake(Time at, const Wakeup& wakeup) { queue_.Push(at, wakeup); }
  void WakeIn(Duration delay, const Wakeup& wakeup) { Wake(now_ + delay, wakeup); }

  // Takes the content of `message` and delivers or loses it.
  void Send(const Node& from, raft::Message& message);
  // A message in the pool was lost.
  void Lose(MessagePool::Place place);
  void OnArrived(const raft::Message& message);
  void OnCrashed(Node& node);
  void OnMembershipApplied(raft::Index index, const raft::Membership& before,
                           const raft::Membership& after);

  // A membership change was requested.
  void OnChangeAsked() { last_change_asked_ = now_; }
  Time last_change_asked() const { return last_change_asked_; }

  const std::vector<std::unique_ptr<Node>>& nodes() const { return nodes_; }
  Node& node(raft::NodeId id) { return *nodes_[id.value() - 1]; }
  // Returns the running node that leads the latest term; null if there is none.
  Node* Leader() const;

  MessagePool& messages() { return messages_; }
  Network& network() { return network_; }
  Beats& beats() { return beats_; }
  Checker& checker() { return checker_; }
  Nemesis& nemesis() { return nemesis_; }
  Workload& workload() { return workload_; }
  Verdict& verdict() { return verdict_; }
  const Verdict& verdict() const { return verdict_; }
  Stats& stats() { return stats_; }
  uint64_t hash() const { return hash_.value(); }

  // `describe()` returns the line. Called only if a trace is being written.
  template <typename DescribeFn>
  void Trace(DescribeFn&& describe, raft::NodeId node = {}) {
    if (trace_) TraceLine(node, describe());
  }

 private:
  void MakeNodes();
  void Dispatch(const Wakeup& wakeup);
  void Deliver(const Wakeup& wakeup);
  void MixState(const Node& node);
  void ReportLoss(const raft::Message& message);
  void TraceLine(raft::NodeId node, std::string_view line);

  const RunSetup setup_;
  TraceSink trace_;
  Time now_;
  seed_runs::EventQueue<Wakeup> queue_;
  seed_runs::TraceHash hash_;
  Stats stats_;
  Verdict verdict_;
  MessagePool messages_;
  Network network_;
  Beats beats_;
  raft::SnapshotRef boot_;
  Checker checker_;
  base::Rng reports_rng_;
  std::vector<std::unique_ptr<Node>> nodes_;
  Time last_change_asked_ = Time(Seconds(-3600));  // Long ago.
  raft::Index last_change_;  // The latest membership change that any member has applied.
  Nemesis nemesis_;
  Workload workload_;
};

}  // namespace warren::sim
