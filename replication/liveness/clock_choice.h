// ClockChoice: the two clocks on which the nodes of a cluster agree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "replication/liveness/config.h"
#include "replication/liveness/heartbeat.h"

namespace warren::replication {

// A clock is represented by its *zero*: the time that it showed when base::Clock::Uptime() was
// zero. The zero of a clock changes only when the clock is set.
struct ClusterClocks {
  absl::Time log;   // For log entries. It measures ages, and ignores steps of wall clocks.
  absl::Time wall;  // For people and clients.
  friend bool operator==(const ClusterClocks&, const ClusterClocks&) = default;
};

// The clocks of this machine.
struct ClockReading {
  absl::Time wall = absl::UnixEpoch();  // The zero.
  absl::Duration suspended = {};        // Uptime minus monotonic time.
};

// A node stores this record, so that its log clock continues after a restart.
struct ClockRecord {
  absl::Duration correction = {};          // The machine's wall clock minus the log clock.
  absl::Time reached = absl::UnixEpoch();  // The log clock has shown this time.
  friend bool operator==(const ClockRecord&, const ClockRecord&) = default;
};

// The clocks in a peer's heartbeat. The peer has read them between `asked_at` and `heard_at`.
struct PeerClock {
  absl::Time log;
  std::optional<ClockDetails> details;
  base::MonotonicTime asked_at;  // When this node sent the heartbeat that the peer acknowledges.
  base::MonotonicTime heard_at;
};

// Chooses both clocks from those of this node and of the other voters (docs/decisions/0047).
//
// The *wall clock* is the median of the machines' wall clocks.
//
// The *log clock* starts at the machine's wall clock minus the stored correction, so downtime
// counts. Then it advances with the uptime. It has a *generation*, which is 0 until the node has
// compared it with the other nodes. A node uses the median of the highest generation. So running
// nodes outrank starting ones, whose wall clocks may have been set meanwhile.
//
// A node keeps its own clock while it is within a second of the median.
//
// Thread safety: a plain value.
class ClockChoice {
 public:
  ClockChoice() = default;
  ClockChoice(const ClockReading& first, const ClockRecord& stored, base::MonotonicTime now,
              ClockBug bug = ClockBug::kNone);

  // Call before Choose() and Stamp().
  void Read(const ClockReading& reading, base::MonotonicTime now);
  // Sets the log clock of the whole cluster, by starting a generation.
  void SetLog(absl::Time zero);

  struct Voters {
    std::span<const PeerClock> heard;  // Without this node.
    size_t count = 0;
    bool includes_self = false;
    bool expects_more = false;  // A voter that is not in `heard` is not suspected.
  };
  // Returns the clocks if they have changed, or if the machine was suspended. Returns nothing while
  // the clocks of a majority are unknown, or a running node may answer in a moment.
  std::optional<ClusterClocks> Choose(const Voters& voters, base::MonotonicTime now);

  void Stamp(Heartbeat* beat, base::MonotonicTime now) const;
  ClusterClocks own() const { return {.log = log_, .wall = machine_.wall}; }

  ClockRecord Record(base::MonotonicTime now) const;
  // Returns Record() if it must be stored: after a step, and every 20 s.
  std::optional<ClockRecord> TakeRecord(base::MonotonicTime now);

 private:
  absl::Duration UptimeAt(base::MonotonicTime at) const {
    return at.SinceZero() + machine_.suspended;
  }
  bool IsTooEarly(const Voters& voters, base::MonotonicTime now);
  absl::Time ChooseLog(const Voters& voters, base::MonotonicTime now);
  absl::Time ChooseWall(const Voters& voters) const;

  ClockBug bug_ = ClockBug::kNone;
  ClockReading machine_;
  absl::Time log_ = absl::UnixEpoch();
  uint64_t generation_ = 0;
  ClockRecord stored_;
  std::optional<ClusterClocks> chosen_;
  std::optional<base::MonotonicTime> majority_known_at_;
  std::optional<base::MonotonicTime> resumed_at_;  // Earlier comparisons with peers are invalid.
  bool has_resumed_ = false;                       // Not reported yet.
};

}  // namespace warren::replication
