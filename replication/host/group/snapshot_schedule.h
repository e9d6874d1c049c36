// SnapshotSchedule: decides when a replica takes a snapshot.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "raft/types.h"
#include "replication/host/config.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// A snapshot is due when a restart would replay too much, or when it frees enough entries. It is
// never due twice for the same entry. GroupConfig has the limits.
//
// Thread safety: a plain value.
class SnapshotSchedule {
 public:
  struct Position {
    raft::Index applied;
    uint64_t entry_bytes = 0;  // EntrySizes::bytes().
  };

  void OnApplied(size_t bytes) { bytes_since_ += bytes; }
  void Want() { is_wanted_ = true; }  // The next one is due regardless of the limits.
  // `live_bytes` is StateMachine::LiveBytes().
  void OnRestored(Position at, uint64_t live_bytes) {
    last_ = at;
    live_bytes_ = live_bytes;
    bytes_since_ = 0;
  }
  void OnTaken(Position at, uint64_t live_bytes, size_t state_bytes) {
    OnRestored(at, live_bytes);
    state_bytes_ = state_bytes;
    is_wanted_ = false;
  }
  // For a group in memory: whether the last snapshot has kept entries only for pending deliveries.
  void set_had_claims(bool had_claims) { had_claims_ = had_claims; }

  // Of the last snapshot.
  size_t state_bytes() const { return state_bytes_; }
  uint64_t live_bytes() const { return std::max(live_bytes_, last_.entry_bytes); }

  // `machine` has LiveBytes() and HasClaims() of StateMachine.
  template <typename Machine>
  bool IsDue(const GroupConfig& config, Position now, Durability durability,
             const Machine& machine) const {
    if (now.applied <= last_.applied) return false;
    // Do not write a large state again after few changes.
    if (is_wanted_ || bytes_since_ >= std::max(config.snapshot_bytes, state_bytes_) ||
        now.applied - last_.applied >= config.snapshot_entries)
      return true;
    // LiveBytes() lacks the headers of messages.
    if (now.entry_bytes < last_.entry_bytes &&
        HasShrunk(config, last_.entry_bytes, now.entry_bytes))
      return true;
    // On disk, only a shrinking backlog counts: its acknowledgements are too small to cause a
    // snapshot, and the log frees no entry without one.
    if (durability != Durability::kInMemory) {
      if (live_bytes_ == 0) return false;
      const uint64_t live = machine.LiveBytes();
      return live == 0 || HasShrunk(config, live_bytes_, live);
    }
    // The memory of a group in memory is that of its log. A snapshot must free at least as many
    // bytes as remain.
    if (had_claims_ && !machine.HasClaims()) return true;
    const uint64_t held = live_bytes_ + bytes_since_;
    if (held < config.dead_bytes_max) return false;
    const uint64_t live = machine.LiveBytes();
    return held >= live + std::max<uint64_t>(live, config.dead_bytes_max);
  }

 private:
  bool HasShrunk(const GroupConfig& config, uint64_t before, uint64_t now) const {
    return now + std::max<uint64_t>({before / 4, config.dead_bytes_max, state_bytes_}) <= before;
  }

  Position last_;  // The latest snapshot, durable or being written.
  uint64_t live_bytes_ = 0;
  size_t state_bytes_ = 0;
  size_t bytes_since_ = 0;
  bool had_claims_ = false;
  bool is_wanted_ = false;
};

}  // namespace warren::replication
