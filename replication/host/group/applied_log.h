// AppliedLog: what a replica remembers about the entries that its machine has applied.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "raft/snapshot.h"
#include "raft/term_runs.h"
#include "replication/host/entry_sizes.h"
#include "replication/host/group_spec.h"
#include "replication/protocol/history.h"

namespace warren::replication {

// Invariant: the terms reach from the first entry that the machine may have to read up to last().
//
// Thread safety: a plain value.
class AppliedLog {
 public:
  const raft::EntryHead& last() const { return last_; }
  raft::Index index() const { return last_.id.index; }
  const raft::TermRuns& terms() const { return terms_; }
  const History& history() const { return history_; }
  EntrySizes& sizes() { return sizes_; }
  const EntrySizes& sizes() const { return sizes_; }
  // The version of the last restored snapshot. A later one may be in use.
  uint32_t protocol() const { return protocol_; }

  // Call before and after the machine applies the entry: it may read the history meanwhile.
  void Begin(const raft::Entry& entry) {
    history_.Append(entry, /*begins_term=*/entry.id.term != last_.id.term);
  }
  void Finish(const raft::Entry& entry) {
    last_ = entry.Head();
    terms_.Append(entry.id.term);
  }
  // For a replay that only finds the live entries. Restore() must follow before the next Begin().
  void Pass(const raft::Entry& entry) { last_ = entry.Head(); }

  // `opened` is the state of `snapshot`.
  void Restore(const raft::Snapshot& snapshot, const KindAndState& opened) {
    protocol_ = opened.protocol;
    sizes_ = opened.entry_sizes;
    last_ = snapshot.last;
    history_ = opened.history.empty() ? History(index()) : opened.history;
    terms_ = snapshot.terms.empty() ? raft::TermRuns(last_.id) : snapshot.terms;
  }
  // Forgets what a snapshot with these live entries does not need.
  void KeepOnly(const base::IntervalSet& live) {
    const raft::Index from(std::min(live.First().value_or(index().value()), index().value()));
    if (from > terms_.first()) terms_.DropBefore(from);
    sizes_.KeepOnly(live);
  }

 private:
  raft::EntryHead last_;
  raft::TermRuns terms_;
  History history_;
  EntrySizes sizes_;
  uint32_t protocol_ = 0;
};

}  // namespace warren::replication
