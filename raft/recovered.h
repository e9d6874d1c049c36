// Recovered: the state from which a member starts.
#pragma once

#include <vector>

#include "base/containers/interval_set.h"
#include "raft/membership.h"
#include "raft/snapshot.h"
#include "raft/term_runs.h"
#include "raft/types.h"

namespace warren::raft {

// Read from disk by the host, or created by it for a new group.
struct Recovered {
  HardState hard_state;
  EntryHead base;              // The entry before `entries`; {} if there is none.
  std::vector<Entry> entries;  // Contiguous and durable.
  SnapshotRef snapshot;        // The latest one, at or above `base`; null if there is none.
  Membership membership;       // As of `applied`.
  Index applied;   // The last entry that the host's state machine contains; at least base.index.
  TermRuns terms;  // Terms of the live entries below `base`; empty if there are none.
  base::IntervalSet live;   // Entries below `base` that the host still needs.
  Incarnation incarnation;  // Must be larger than at every earlier start.
};

}  // namespace warren::raft
