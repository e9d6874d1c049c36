// Snapshot: replaces the compacted part of a log.
#pragma once

#include <memory>

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "raft/membership.h"
#include "raft/term_runs.h"
#include "raft/types.h"

namespace warren::raft {

// The state of a group after the entry `last`. The state of a queue holds positions, not messages:
// messages that are still in the queue stay in the log. Therefore compaction does not remove the
// whole log below a snapshot: the entries in `live` remain, and `terms` gives their terms.
struct Snapshot {
  EntryHead last;
  Membership membership;   // As of `last`.
  TermRuns terms;          // Covers at least [live.First(), last.id.index].
  base::IntervalSet live;  // Indexes of entries at or below last.id.index that must be kept.
  base::Bytes state;       // Encoded state of the host's state machine; opaque to Raft.
};

// Immutable, and shared by messages, outputs and the log.
using SnapshotRef = std::shared_ptr<const Snapshot>;

}  // namespace warren::raft
