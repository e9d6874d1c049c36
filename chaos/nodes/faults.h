// Faults: injects faults of machines and links.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "chaos/nodes/node.h"

namespace warren::node_sim {

enum class FaultKind : uint8_t {
  kCrash,         // One or all processes are killed and restarted.
  kPowerLoss,     // A node loses power, immediately or during a write.
  kBlackout,      // All nodes lose power.
  kPause,         // A process is suspended: SIGSTOP, SIGCONT.
  kPartition,     // Some nodes cannot reach the others.
  kOneWay,        // One node cannot reach another one.
  kBreak,         // The streams from one node to another break.
  kSlowLink,      // One direction of a link is slow.
  kPartial,       // Two nodes cannot reach each other, but the others reach both.
  kMute,          // One node reaches no other, but receives their messages.
  kFlap,          // All links of a node repeatedly fail and recover.
  kLateRequests,  // Requests and their answers arrive late, twice, or both.
  kStall,         // One stream between two nodes delivers nothing, while the others work.
  kSlowDisk,      // Each operation of a disk takes longer.
  kHungDisk,      // A disk completes no write for a while.
  kFullDisk,      // A disk has almost no free space.
  kFailedRead,    // The next read, write or sync of the log fails.
  kFailedWrite,
  kFailedSync,
  kClockStep,  // A wall clock is set forward or back by seconds.
  kClockAll,   // All wall clocks are set forward or back by an hour. Only while all nodes run.
  // The following ones hit only kFrailNode.
  kClockFar,  // A wall clock is set 90 days ahead, or back again.
  // Damage of a log segment or a stream file, in the order of `Damage`.
  kBitFlip,  // A bit changes.
  kGarbage,  // A block is overwritten.
  kStale,    // A block has its previous content again.
  kCutFile,  // The segment loses its end.
  kLostLog,  // The node loses its log, but not its identity. Only if all other replicas can vote.
};
inline constexpr std::array<std::string_view, 27> kFaultNames = {
    "crash",       "power_loss", "blackout",  "pause",     "partition",   "one_way",
    "break",       "slow_link",  "partial",   "mute",      "flap",        "late_requests",
    "stall",       "slow_disk",  "hung_disk", "full_disk", "failed_read", "failed_write",
    "failed_sync", "clock_step", "clock_all", "clock_far", "bit_flip",    "garbage",
    "stale",       "cut_file",   "lost_log",
};
inline constexpr size_t kFaults = kFaultNames.size();

// Some faults may hit only one machine in a run, because the others must correct the result.
inline constexpr NodeId kFrailNode{3};

// Executes single faults; the caller decides when.
class Faults {
 public:
  using Nodes = std::vector<std::unique_ptr<Node>>;
  // All pointers are borrowed. `rng` determines all choices.
  Faults(const Node::Ground& ground, const Nodes* nodes, base::Rng* rng)
      : ground_(ground), nodes_(*nodes), rng_(*rng) {}

  void Strike(FaultKind kind);
  // Returns how often each kind of fault was injected.
  const std::array<uint64_t, kFaults>& counts() const { return counts_; }
  // Sets the node's wall clock 90 days ahead, and back again at the next call.
  void StepFar(Node& node);
  void StepAll();  // See FaultKind::kClockAll.
  Node* Pick();    // Returns a running node that is not paused; null if there is none.
  // Restarts the node after some time, unless it is already running.
  void RestartLater(Node& node);

 private:
  using Links = std::vector<std::pair<NodeId, NodeId>>;  // From, to.

  Node* PickFor(FaultKind kind);
  bool CanLoseLog(Node& node) const;
  void StrikeNode(FaultKind kind, Node& node);
  void StrikeDisk(FaultKind kind, Node& node);
  void StrikeData(FaultKind kind, Node& node);
  void StrikeLinks(FaultKind kind);
  void StrikePair(FaultKind kind, const std::vector<NodeId>& nodes);
  void Flap(const Links& links);
  void Cut(const Links& links, Duration lasts);
  std::vector<NodeId> Present() const;  // All nodes that are not permanently gone.
  Links LinksAcross(uint64_t sides) const;

  const Node::Ground ground_;
  const Nodes& nodes_;
  base::Rng& rng_;
  std::array<uint64_t, kFaults> counts_{};
  bool is_far_ahead_ = false;
};

}  // namespace warren::node_sim
