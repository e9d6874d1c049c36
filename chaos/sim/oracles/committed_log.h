// Oracle: the committed log of the group.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "chaos/sim/machine.h"
#include "chaos/sim/oracles/member_view.h"
#include "chaos/sim/types.h"
#include "raft/types.h"

namespace warren::sim {

// LogInv: the first member that commits an entry determines the committed entry at this index
// permanently. All other members must agree.
//
// AppliedAlike: all state machines and memberships are equal at equal indexes, and entries are
// applied without gaps.
//
// OnlyLeadersCommit: no member considers an entry committed that no leader has committed.
//
// CommitsOwnTerm: when a leader is the first to commit entries, the last of them belongs to its own
// term (Raft paper, 5.4.2). Entries that an earlier leader has committed may belong to any term.
//
// If LogMatchingInv holds (chaos/sim/oracles/entry_history.h), two logs that agree on the last
// committed entry agree on all entries before it. So comparing that entry is sufficient.
class CommittedLog {
 public:
  // Logs begin after `start`. `verdict` must outlive this object.
  CommittedLog(Machine start, Verdict& verdict);

  // The commit index of `member` has changed. `led`: the member was leader of its term at the start
  // or at the end of the step.
  void OnCommit(const MemberView& member, bool led);

  // `member` is about to apply `entry` to a machine in the state `before`. Returns false if this
  // is a violation.
  [[nodiscard]] bool OnApply(raft::NodeId member, const Machine& before, const raft::Entry& entry);
  // `member` has applied the entry at `index`, and the hash of its machine's history is now
  // `chain`.
  void OnApplied(raft::NodeId member, raft::Index index, uint64_t chain);

  // `member` has the membership `membership` after the change at `index`.
  void OnMembership(raft::NodeId member, raft::Index index, const raft::Membership& membership);

  raft::EntryId last() const;
  // Requires: start <= index <= last().
  raft::EntryId At(raft::Index index) const;
  // Returns the last entry at or below `index` that was committed in `term` or earlier. All logs
  // that were extended in a later term must contain it. Index 0 if there is none.
  raft::EntryId LastBy(raft::Term term, raft::Index index) const;

  // The state after all entries that any member has applied.
  const Machine& machine() const { return machine_; }

 private:
  struct Record {
    raft::EntryId id;
    raft::Term by;       // The term of the leader that committed it, or a later term.
    uint64_t chain = 0;  // The history hash of a machine that has applied it; 0 until then.
  };

  void Extend(const MemberView& member, raft::Term term, bool led);
  const Record& RecordAt(raft::Index index) const;

  raft::EntryHead start_;
  Verdict& verdict_;
  std::vector<Record> records_;  // Indexed by index - start_ - 1; `by` never decreases.
  Machine machine_;
  std::map<raft::Index, raft::Membership> memberships_;  // By the index of the change.
};

}  // namespace warren::sim
