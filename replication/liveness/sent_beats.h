// SentBeats: the heartbeats sent to a peer, and their acknowledgements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::replication {

using base::MonotonicTime;

// For times that are not known or will never come.
inline constexpr MonotonicTime kLongAgo{-absl::InfiniteDuration()};
inline constexpr MonotonicTime kNever{absl::InfiniteDuration()};

// An acknowledgement proves that the peer was alive after the heartbeat was *sent*. The arrival
// time of the acknowledgement proves nothing, because it may have been delayed. So this class
// remembers when each heartbeat was sent.
//
// Thread safety: a plain value.
class SentBeats {
 public:
  // Number of unacknowledged heartbeats that are remembered.
  static constexpr size_t kRememberedMax = 4096;

  // Returns the number for a heartbeat that is sent now. Its acknowledgement will count until
  // `lease` after now.
  uint64_t Send(MonotonicTime now, absl::Duration lease);

  struct Delay {
    absl::Duration round_trip;  // Includes the wait for the peer's next heartbeat.
    // The lease that would have lasted from the previous acknowledgement until this one. Equal to
    // `round_trip` after a break or a restart, because those are no delays.
    absl::Duration waited;
  };
  // Returns nothing if the acknowledgement is ignored.
  std::optional<Delay> Acknowledge(uint64_t number, MonotonicTime now);
  // Call when the peer has restarted and has not acknowledged anything yet. The numbers continue.
  void ForgetAcknowledgements();

  // Call when a stream to or from the peer broke. Acknowledgements of earlier heartbeats that have
  // not arrived yet are ignored: the peer may soon suspect this node in spite of them.
  void ForgetUnacknowledged();

  // Returns until when the acknowledgements count, or kLongAgo.
  MonotonicTime acknowledged_until() const { return acknowledged_until_; }

 private:
  struct Sent {
    uint64_t number = 0;
    MonotonicTime at;
    absl::Duration lease;
  };
  std::deque<Sent> sent_;  // Not acknowledged; numbers and times increase.
  uint64_t last_number_ = 0;
  MonotonicTime acknowledged_until_ = kLongAgo;
  std::optional<MonotonicTime> previous_;  // When the last acknowledged heartbeat was sent.
};

}  // namespace warren::replication
