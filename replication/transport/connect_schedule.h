// ConnectSchedule: decides when a stream is opened, and how long each step may take.
#pragma once

#include <cstdint>

#include "absl/time/time.h"

#include "base/growing_timeout.h"
#include "base/rng.h"
#include "replication/transport/config.h"

namespace warren::replication {

// Mistakes that can be switched on to verify that the simulator finds them.
enum class ConnectBug : uint8_t {
  kNone,
  kFixedLimit,  // Each attempt has connect_timeout for all its steps.
};

// An attempt has two steps. The dial ends when the peer's kernel accepts the TCP connection; it
// takes one round trip, however busy the peer is. The handshake includes TLS, the proof of the
// secret and the hello; it takes several round trips, and CPU time on both nodes.
//
// Limits grow when the peer is slow, but not when it is absent. A long attempt would delay the
// reconnection after an outage, because TCP retransmits less and less often.
//
// Each function that reports a failure returns the delay before the next attempt.
//
// Deterministic: has no clock. Thread safety: a plain value.
class ConnectSchedule {
 public:
  ConnectSchedule(const TransportConfig& config, base::Rng rng, ConnectBug bug = ConnectBug::kNone);

  absl::Duration dial_limit() const;
  absl::Duration attempt_limit() const;  // For the dial and the handshake together.
  // How long the peer's kernel may leave data unacknowledged before the connection is closed.
  absl::Duration silence_limit() const;

  // Whether the host has answered an earlier dial after its limit.
  enum class Host : uint8_t { kSilent, kAnswersLate };
  absl::Duration OnDialTimeout(Host host);
  absl::Duration OnAttemptTimeout();
  // The attempt has failed within its limits, for example because the peer refused it.
  absl::Duration OnFailure(absl::Duration took);
  void OnOpened(absl::Duration round_trip, absl::Duration took);

  // Whether an open stream broke at the silence limit.
  enum class Break : uint8_t { kSilence, kOther };
  absl::Duration OnBroken(absl::Duration lived, Break cause);

 private:
  absl::Duration BackOff();

  const TransportConfig config_;
  const ConnectBug bug_;
  base::Rng rng_;
  base::GrowingTimeout dial_;
  base::GrowingTimeout attempt_;
  base::GrowingTimeout silence_;
  uint32_t failures_ = 0;          // Since the last stream that lasted.
  bool broke_in_silence_ = false;  // No attempt has ended since.
};

}  // namespace warren::replication
