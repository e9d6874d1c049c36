// Machine: the state machine of the simulated group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "raft/membership.h"
#include "raft/snapshot.h"
#include "raft/term_runs.h"
#include "raft/types.h"

namespace warren::sim {

// The command of a client: it adds a message and settles earlier ones.
struct Command {
  uint64_t id = 0;       // Unique within a run.
  uint64_t settles = 0;  // Number of messages to settle.
  uint64_t pick = 0;     // Selects the messages to settle: see Machine::Settle().
  size_t padding = 0;

  base::Bytes Encode() const;
  static std::optional<Command> Decode(std::string_view payload);
};

// Returns a hash of the complete content of an entry.
uint64_t Fingerprint(const raft::Entry& entry);

// A simplified queue that only tracks which log entries are still needed. An entry is live from the
// command that adds it until a later command settles it; after that it stays dead. A hash over all
// applied entries distinguishes different histories.
//
// Deterministic: equal sequences of entries produce equal machines.
class Machine {
 public:
  Machine() = default;
  // Restores the state of `snapshot`.
  explicit Machine(const raft::Snapshot& snapshot);

  // Requires: `entry` directly follows last().
  void Apply(const raft::Entry& entry);

  raft::SnapshotRef TakeSnapshot(const raft::Membership& membership) const;

  const raft::EntryHead& last() const { return last_; }
  uint64_t chain() const { return chain_; }
  const base::IntervalSet& live() const { return live_; }

 private:
  // Above this number of live messages, each command settles one more than it requests.
  static constexpr uint64_t kLiveMax = 48;

  void Settle(uint64_t pick);

  raft::EntryHead last_;
  uint64_t chain_ = 0;
  base::IntervalSet live_;
  raft::TermRuns terms_;  // From the first live entry to last_; only last_ if none is live.
};

}  // namespace warren::sim
