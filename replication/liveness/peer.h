// Peer: the state of the failure detector for one other node.
#pragma once

#include <cstdint>
#include <optional>

#include "base/monotonic_time.h"
#include "replication/liveness/clock_choice.h"
#include "replication/liveness/published_row.h"
#include "replication/liveness/sent_beats.h"
#include "replication/liveness/suspicion.h"

namespace warren::replication {

struct Peer {
  Peer(MonotonicTime now, absl::Duration timeout)
      : suspicion(now, timeout), row(now), reached_changed_at(now), next_beat_at(now) {}

  bool Trusted() const { return suspicion.verdict() == Suspicion::Verdict::kTrusted; }
  // Returns until when the peer counts as reached if no further heartbeat arrives.
  MonotonicTime ReachedUntil(const LivenessConfig& config) const;

  Suspicion suspicion;
  SentBeats sent;
  PublishedRow row;

  Incarnation incarnation;         // 0 until the first heartbeat.
  uint64_t heard_number = 0;       // The highest heartbeat number of that incarnation.
  bool restarted = false;          // Not reported yet.
  std::optional<PeerClock> clock;  // Of that incarnation.

  uint32_t wanted_factor = 1;  // From its last heartbeat.
  uint32_t log_delay_seconds = 0;
  MonotonicTime heard_at = kLongAgo;
  absl::Duration round_trip;  // A moving average of SentBeats::Delay::round_trip.

  bool reached = false;
  MonotonicTime reached_changed_at;

  MonotonicTime next_beat_at;
};

}  // namespace warren::replication
