// GroupModel: the expected state of a group's log, in a simple implementation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/containers/interval_set.h"
#include "chaos/crash/entry_book.h"
#include "raft/recovered.h"
#include "raft/types.h"
#include "replication/log/log_store.h"

namespace warren::crash {

// One state of one group. It stores entries by id; EntryBook has their contents.
//
// Thread safety: a plain value.
struct GroupModel {
  bool exists = false;
  uint64_t life = 0;
  raft::HardState hard_state;
  raft::SnapshotRef snapshot;
  raft::EntryHead base;
  // The terms of the entries 1 to last, including dead ones; 0 if unknown.
  std::vector<raft::Term> terms;
  base::IntervalSet live;     // The live entries at or below the base.
  base::IntervalSet missing;  // Needed entries that do not exist.

  raft::EntryId Last() const;
  // 0 if there is no such entry or its term is unknown.
  raft::Term TermAt(raft::Index index) const;
  bool IsAbove(raft::Index index) const;  // Above the base and at most the last index.
  // True for live entries and those above the base, even if they are missing.
  bool Needs(raft::Index index) const;
  base::IntervalSet Needed() const;

  void Create(uint64_t new_life, const raft::Recovered& first);
  void Destroy();
  void Apply(const log::Write& write);
  // Sets the state to that of a recovered group.
  void Adopt(const log::RecoveredGroup& found);

 private:
  void Install(const raft::SnapshotRef& leaders);
  void Append(const std::vector<raft::Entry>& entries);
  void TakeSnapshot(const raft::SnapshotRef& own);
};

bool SameSnapshot(const raft::SnapshotRef& a, const raft::SnapshotRef& b);

// Compares a recovered group with its expected state. Returns the difference; nullopt if there is
// none.
std::optional<std::string> Compare(const GroupModel& model, const log::RecoveredGroup& found);

// The same; `found` is null if the group was not recovered.
std::optional<std::string> CompareOrAbsent(const GroupModel& model,
                                           const log::RecoveredGroup* found);

// Returns, for example, "last 7@2, base 3@1, ...".
std::string Describe(const GroupModel& model);

}  // namespace warren::crash
