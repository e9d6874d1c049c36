// Oracle: all entries that any log ever contained.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"

#include "chaos/sim/types.h"
#include "raft/types.h"

namespace warren::sim {

// LogMatchingInv: a pair (index, term) identifies one entry with one history. This is checked
// without comparing logs. Each entry that is added to a log is looked up here. The entry and its
// predecessor must be the same as when the pair was first seen. By induction, two logs that agree
// on a pair agree on all entries before it.
//
// LogTime: the time of an entry is not lower than that of its predecessor.
class EntryHistory {
 public:
  struct Record {
    raft::Term term;
    raft::Term previous_term;
    raft::LogTime time;
    uint64_t fingerprint = 0;
  };

  // Logs begin after `start`. `verdict` must outlive this object.
  EntryHistory(raft::EntryHead start, Verdict& verdict);

  // `entry` is in the log of `member`, after an entry of `previous_term`.
  void OnEntry(raft::NodeId member, raft::Term previous_term, const raft::Entry& entry);

  // Returns null if no log ever contained the entry. The pointer is valid until the next OnEntry().
  const Record* Find(raft::EntryId id) const;

  // Returns the largest index at which an entry of `term` was ever seen.
  raft::Index LastOf(raft::Term term) const;

 private:
  void CheckTime(raft::NodeId member, raft::Term previous_term, const raft::Entry& entry);

  raft::EntryHead start_;
  Verdict& verdict_;
  // By index - start_ - 1. Usually, only one leader writes an entry at an index.
  std::vector<absl::InlinedVector<Record, 1>> by_index_;
  std::vector<raft::Index> last_of_term_;  // By term.
};

}  // namespace warren::sim
