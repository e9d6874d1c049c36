// Heartbeat: the heartbeat between nodes. Format: docs/formats/peer_beats.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/bytes.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// A node's view of another node.
struct PeerView {
  NodeId node;
  bool reachable = false;  // Heartbeats and their acknowledgements arrive, so both directions work.
  absl::Duration since;    // How long `reachable` has had this value.
  // As reported by the node's last heartbeat.
  bool holds_lease = false;
  Incarnation incarnation = {};
  friend bool operator==(const PeerView&, const PeerView&) = default;
};

// Only for peers that support kProtocolUpgradingMachines. See clock_choice.h.
struct ClockDetails {
  absl::Time wall;          // The wall clock of the sender's machine.
  uint64_t generation = 0;  // Of the sender's log clock.
  friend bool operator==(const ClockDetails&, const ClockDetails&) = default;
};
inline constexpr uint64_t kClockGenerationMax = uint64_t{1} << 62;

struct Heartbeat {
  NodeId from;
  Incarnation incarnation;
  // Counts the sender's heartbeats to this receiver in this incarnation, from 1. Some may be lost.
  uint64_t number = 0;
  // The last heartbeat that the sender has received from the receiver. Acknowledges only this one.
  // Both are 0 if there was none.
  uint64_t echo_number = 0;
  Incarnation echo_incarnation;
  // A counter for each shard of the sender. It increases while the shard is working.
  std::vector<uint64_t> shard_progress;
  std::vector<PeerView> sees;  // All peers of the sender, ordered by id.
  bool holds_lease = false;
  // See LogWatch::delay_seconds(). Must be 0 for a receiver below protocol version 8.
  uint32_t log_delay_seconds = 0;
  // The sender's log clock when it sent the heartbeat, in microseconds; see clock_choice.h.
  absl::Time clock = absl::UnixEpoch();
  std::optional<ClockDetails> clock_details = {};
  // The sender's lease for this heartbeat is multiplied by this factor. The receiver must multiply
  // the time until it suspects the sender by at least as much.
  uint32_t timeout_factor = 1;
  uint32_t wanted_factor = 1;  // The sender's own need, without that of its peers.
  friend bool operator==(const Heartbeat&, const Heartbeat&) = default;
};

// Maximum number of elements. Encoding omits further ones, and decoding refuses them.
inline constexpr size_t kBeatShardsMax = 1024;
inline constexpr size_t kBeatPeersMax = 1024;

// Durations are rounded down to milliseconds.
base::Bytes EncodeBeat(const Heartbeat& beat);

// Returns DATA_LOSS for invalid bytes and UNIMPLEMENTED for a later version.
absl::StatusOr<Heartbeat> DecodeBeat(std::string_view bytes);

}  // namespace warren::replication
