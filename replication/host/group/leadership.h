// Leadership: the term in which a replica leads, as its machine sees it.
#pragma once

#include <optional>
#include <utility>

#include "absl/time/time.h"

#include "base/clock.h"
#include "raft/types.h"
#include "replication/host/group/log_clock.h"

namespace warren::replication {

// A replica that has won an election serves clients only when it has applied all entries of earlier
// terms.
//
// Thread safety: a plain value.
class Leadership {
 public:
  // The machine has been told that this replica leads.
  bool serves() const { return serves_; }
  raft::Term term() const { return term_; }  // The last one in which this replica led.
  LogClock& clock() { return clock_; }
  const LogClock& clock() const { return clock_; }
  // The time from proposing to applying a recent entry.
  absl::Duration commit_time() const { return commit_time_; }

  // `first` is the first entry of the term. Requires: !serves().
  void BeginTerm(raft::Term term, raft::Index first) {
    term_ = term;
    first_ = first;
  }
  // Returns true if the replica begins to serve now.
  bool BeginServing(raft::Index applied) {
    if (serves_ || applied < first_) return false;
    serves_ = true;
    return true;
  }
  bool StopServing() { return std::exchange(serves_, false); }  // Returns whether it served.

  // The next entries may wait for a shared round if all messages since the last ones allow it.
  void OnMessage(bool may_wait) { may_wait_ = may_wait && may_wait_.value_or(true); }
  bool TakeMayWait() { return std::exchange(may_wait_, std::nullopt).value_or(false); }

  // One proposal at a time is measured.
  void OnProposed(raft::Index index, base::MonotonicTime now) {
    if (timed_ != raft::Index()) return;
    timed_ = index;
    proposed_at_ = now;
  }
  void OnApplied(raft::Index index, const base::Clock& clock) {
    if (timed_ == raft::Index() || timed_ > index) return;
    commit_time_ = clock.Now() - proposed_at_;
    ForgetProposal();
  }
  void ForgetProposal() { timed_ = {}; }

 private:
  LogClock clock_;
  raft::Term term_;
  raft::Index first_;
  raft::Index timed_;  // 0: none.
  base::MonotonicTime proposed_at_;
  absl::Duration commit_time_;
  std::optional<bool> may_wait_;
  bool serves_ = false;
};

}  // namespace warren::replication
