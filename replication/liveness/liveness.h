// Liveness: the failure detector of a node.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"

#include "base/monotonic_time.h"
#include "replication/liveness/clock_choice.h"
#include "replication/liveness/config.h"
#include "replication/liveness/connectivity.h"
#include "replication/liveness/heartbeat.h"
#include "replication/liveness/log_watch.h"
#include "replication/liveness/matrix.h"
#include "replication/liveness/peer.h"
#include "replication/liveness/timeout_factor.h"

namespace warren::replication {

// One failure detector for all groups of a node. It produces heartbeats, receives those of the
// peers, and derives:
//
//   trust      A peer is trusted from its first heartbeat. It is suspected when no heartbeat
//              arrived for `suspect_after`; or for `broken_grace` after a stream to or from it
//              broke; or immediately if, in addition, connections to its address are refused.
//   reach      A peer is reached if it is trusted and has acknowledged a heartbeat that was sent
//              less than `lease` ago. So links that work in one direction only do not count.
//   lease      Held while a majority of the voters is reached, including this node.
//   routes     While this node holds its lease, it has a route to each peer that it does not
//              reach, if a reached peer reports that it reaches that one, with a lease.
//
// Why the lease is safe: a peer that acknowledged a heartbeat received it after it was sent. So the
// peer does not suspect this node for silence until `suspect_after` has passed since the sending.
// The lease is shorter and has expired by then. It expires without any message, so this also holds
// for a node that was suspended:
//
//    heartbeat sent   received                lease ends       earliest suspicion
//        |-------------->|                         |                     |
//        |<----------------- lease --------------->|                     |
//                        |<---------------- suspect_after -------------->|
//
// Both times are multiplied by the largest factor that any node wants (timeout_factor.h). Nodes
// learn of a change at different times. So each heartbeat states the factor of the lease that its
// acknowledgement gives, and the receiver waits for at least that long.
//
// A broken stream usually means that the peer's process has ended, so it shortens the time until
// suspicion. This is safe too if both processes are alive: both see the stream break. A node does
// not count acknowledgements of a peer that it suspects, nor those that arrive after the break for
// heartbeats sent before it. The lease prevents that both sides of a partition serve clients.
// Durability never depends on it.
//
// The On...() functions only record events. Results change only in Advance(), except that the lease
// expires by itself, and that IncarnationOf() and view() include the last heartbeats received.
//
// If Advance() was not called for half of `suspect_after`, for example because the machine was
// suspended, the node cannot distinguish silent peers from its own pause. It then gives every
// trusted peer the full time again.
//
// This class does not send, wait, or know groups. Times are passed in by the caller, from one
// clock; an earlier time than before counts as the latest one. Thread safety: one thread at a time.
class Liveness {
 public:
  // Requires: `config` has no faults, `self` is set, and `incarnation` is not 0.
  Liveness(const LivenessConfig& config, NodeId self, Incarnation incarnation,
           const ClockChoice& clock = ClockChoice());

  // Sets the nodes, and the voters, whose majority is needed for the lease. Both may include this
  // node. The state of remaining peers is kept. A new peer is neither trusted nor suspected at
  // first, and becomes trusted or suspected within `suspect_after`. If voters are added, a
  // majority of the previous ones is enough for one more lease: new ones may not have answered yet.
  void SetPeers(std::vector<NodeId> all, std::vector<NodeId> voters, MonotonicTime now);

  // Returns the heartbeats that are due, with their receivers. The caller drops those that it
  // cannot send.
  std::vector<std::pair<NodeId, Heartbeat>> TakeBeats(MonotonicTime now,
                                                      std::span<const uint64_t> shard_progress);

  // Ignores heartbeats of unknown nodes, of earlier incarnations, and those that arrive out of
  // order.
  void OnBeat(const Heartbeat& beat, MonotonicTime now);

  // Call when a control stream from or to the peer broke.
  void OnStreamLost(NodeId peer, MonotonicTime now);
  // Call when the control stream to the peer works (again). The peer gets a heartbeat immediately,
  // since it may have seen a stream break.
  void OnStreamOpened(NodeId peer, MonotonicTime now);
  // Call when connections to the peer's address are refused by its machine, so the process is not
  // running. Not for connections that the peer itself refuses.
  void OnUnreachable(NodeId peer, MonotonicTime now);
  // Call at least once a second with the values of log::LogProgress. Returns whether the log must
  // be probed.
  bool OnLogSample(uint64_t rounds, bool is_waiting, MonotonicTime now);

  // The changes since the previous call, ordered by node.
  struct Changes {
    std::vector<NodeId> suspected;
    std::vector<NodeId> trusted;
    // The peer has a later incarnation: the previous process has ended.
    std::vector<NodeId> restarted;
    // Set if the lease was gained or lost. If it was lost and regained between two calls, this call
    // reports the loss, and the next one that the lease is held.
    std::optional<bool> lease;
    bool reach = false;                  // The result of connectivity() has changed.
    bool matrix = false;                 // The result of view() has changed, apart from durations.
    std::optional<ClusterClocks> clock;  // See ClockChoice::Choose().
    friend bool operator==(const Changes&, const Changes&) = default;
  };
  Changes Advance(MonotonicTime now);

  // Returns when TakeBeats() or Advance() must be called next if no event arrives before.
  MonotonicTime NextDeadline() const;

  bool Trusts(NodeId node) const;  // Returns true for this node itself.
  bool HoldsLease(MonotonicTime now) const;
  bool Reaches(NodeId node) const;  // Returns true for this node itself.
  const Connectivity& connectivity() const { return connectivity_; }
  // Returns 0 if no heartbeat was received.
  Incarnation IncarnationOf(NodeId node) const;
  // Durations are as of the latest time that was passed in.
  Matrix view() const;
  // The caller passes in the readings of the machine's clocks, and stores the records.
  ClockChoice& clock() { return clock_; }

 private:
  void Notice(MonotonicTime now);
  bool HasNews() const;
  MonotonicTime LeaseEnd() const;
  MonotonicTime MajorityEnd(const std::vector<NodeId>& voters) const;
  absl::Duration Lease() const { return config_.lease * connectivity_.timeout_factor; }
  absl::Duration SilenceTimeout() const {
    return config_.suspect_after * connectivity_.timeout_factor;
  }
  void OnAcknowledged(Peer& peer, const Heartbeat& beat);
  uint32_t ChooseFactor();
  absl::Duration EstimateRoundTrip() const;
  std::vector<Route> ChooseRoutes() const;
  void AdvanceLease(Changes* changes);
  std::optional<ClusterClocks> ChooseClock();
  std::vector<PeerView> OwnRow() const;
  Peer* Find(NodeId node);
  const Peer* Find(NodeId node) const;

  const LivenessConfig config_;
  const NodeId self_;
  const Incarnation incarnation_;

  ClockChoice clock_;
  TimeoutFactor wanted_factor_;
  LogWatch log_;
  Connectivity connectivity_;                 // Set by Advance().
  MonotonicTime now_ = kLongAgo;              // The latest time that was passed in.
  MonotonicTime woke_at_ = kLongAgo;          // The end of the last long time without a call.
  std::optional<MonotonicTime> advanced_at_;  // Last Advance(); at first, when peers were set.
  absl::btree_map<NodeId, Peer> peers_;       // Without this node.
  std::vector<NodeId> voters_;                // Without duplicates.
  std::vector<NodeId> previous_voters_;       // See SetPeers().
  MonotonicTime previous_count_until_ = kLongAgo;

  // Set by Advance(). The lease ends at LeaseEnd(), even if no function was called since. Once a
  // call has detected the end, the lease stays lost until Advance() has reported it.
  bool lease_ = false;
  bool lease_told_ = false;
  bool rows_changed_ = false;  // For Changes::matrix: the reports of peers have changed.
};

}  // namespace warren::replication
