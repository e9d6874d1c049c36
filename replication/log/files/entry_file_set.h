// EntryFileSet: which entries of a group are in entry files, and in which ones.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/containers/interval_set.h"
#include "raft/types.h"
#include "replication/log/files/entry_file.h"

namespace warren::log {

// The indexes come from the group's record, the files from the directory. An index without a file
// is a loss. Files overlap after a repair; then the newer file counts:
//
//   indexes    |---------------------------------|  |------|      the gap is in the store
//   files   |--- segment 4 ---|--- segment 5 ---|   |- 9 --|
//                                 |- 8 -|                         repaired entries
//
// Performs no I/O. Thread safety: a plain value.
class EntryFileSet {
 public:
  EntryFileSet() = default;
  explicit EntryFileSet(base::IntervalSet indexes) : indexes_(std::move(indexes)) {}

  const base::IntervalSet& indexes() const { return indexes_; }
  const std::vector<EntryFile>& files() const { return files_; }  // The oldest first.

  void SetIndexes(base::IntervalSet indexes);
  void Add(const EntryFile& file);  // Requires: no known file is newer.
  // Forgets a file that no longer exists, but not its indexes. Returns whether it was known.
  bool Forget(const EntryFile& file) { return std::erase(files_, file) > 0; }
  // Forgets the indexes that are not live. Removes and returns the files that are no longer needed,
  // because all their entries are dead or have a newer copy.
  std::vector<EntryFile> KeepOnly(const base::IntervalSet& live);

  struct Place {
    EntryFile file;
    raft::Index last;  // The following entries up to this one are read from the same file.
  };
  std::optional<Place> Find(raft::Index index) const;
  // Returns the indexes that are read from this file.
  base::IntervalSet IndexesIn(const EntryFile& file) const;
  base::IntervalSet IndexesWithoutFile() const;

 private:
  base::IntervalSet indexes_;
  std::vector<EntryFile> files_;
  bool has_changed_ = false;  // Since the last KeepOnly().
};

}  // namespace warren::log
