// Configuration of the failure detector.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"

namespace warren::replication {

inline constexpr uint32_t kTimeoutFactorMax = 256;

// Mistakes in ClockChoice that can be switched on to verify that the tests find them.
enum class ClockBug : uint8_t {
  kNone,
  kStepIgnored,          // The wall clock is read only at the start.
  kCorrectionForgotten,  // After a restart, the log clock begins at the wall clock.
};

// `suspect_after` and `lease` must be equal on all nodes: a node's lease is valid only if the other
// nodes wait long enough before they suspect it. To change them, use `timeout_factor`.
struct LivenessConfig {
  // How often a node sends a heartbeat to each other node. 1 ms to 10 s; shorter intervals cost CPU
  // on idle nodes.
  absl::Duration beat_interval = absl::Milliseconds(100);
  // A node without heartbeats for this time is suspected, and its groups elect other leaders. At
  // least four heartbeat intervals. If it is too short, busy machines are taken for failed ones.
  absl::Duration suspect_after = absl::Seconds(1);
  // A node holds its lease while a majority has acknowledged heartbeats that it sent within this
  // time. At least two heartbeat intervals, and less than `suspect_after`. The difference is the
  // time in which the holder must react to the loss of its lease; it must also cover the clock
  // drift between two nodes during `suspect_after`.
  absl::Duration lease = absl::Milliseconds(800);
  // How long a node may be silent after its stream broke before it is suspected. Must cover the
  // time in which a healthy node opens a new stream. Less than `suspect_after`.
  absl::Duration broken_grace = absl::Milliseconds(50);
  // Multiplies `suspect_after` and `lease`, for slow networks and machines. May differ between
  // nodes; the cluster uses the largest value. Higher values delay the detection of failures.
  uint32_t timeout_factor = 1;
  // A node raises its factor up to this value while heartbeats are answered too late. From
  // `timeout_factor` to kTimeoutFactorMax.
  uint32_t timeout_factor_max = kTimeoutFactorMax;

  ClockBug clock_bug = ClockBug::kNone;

  // Returns all faults of the configuration, not only the first one.
  std::vector<std::string> Faults() const;
};

}  // namespace warren::replication
