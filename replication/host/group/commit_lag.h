// CommitLag: how far a replica whose disk hangs is behind the commits that its leader announces.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/monotonic_time.h"
#include "raft/message.h"
#include "replication/host/group/fetch_message.h"

namespace warren::replication {

// For GroupTraits::follows_without_disk. A replica that has become outdated stays so until it has
// applied all announced entries.
//
// Thread safety: a plain value.
class CommitLag {
 public:
  raft::NodeId source() const { return source_; }
  raft::Index commit() const { return commit_; }

  // Returns for how long the replica has lacked entries without applying any.
  absl::Duration OnAnnounced(const raft::Message& append, raft::EntryId applied,
                             base::MonotonicTime now) {
    const bool was_current = !Lacks(applied);
    if (was_current) is_outdated_ = false;
    if (std::exchange(applied_, applied.index) != applied.index || was_current) since_ = now;
    if (std::exchange(source_, append.from) != append.from) AskAtOnce();
    commit_ = append.commit;
    term_ = append.term;
    return now - since_;
  }
  void BecomeOutdated() { is_outdated_ = true; }
  bool IsOutdated(raft::EntryId applied) const { return is_outdated_ && Lacks(applied); }

  // `have` is the replica's own commit index.
  bool MayAsk(raft::Index have, base::MonotonicTime now) const {
    return have < commit_ && now >= ask_at_;
  }
  // Returns a request for the next entries. The next one may follow at `again_at`.
  FetchRequest Ask(uint64_t number, raft::Index have, base::MonotonicTime again_at) {
    FetchRequest request;
    request.number = request_ = number;
    request.indexes.InsertRange(have.value() + 1,
                                std::min(commit_, have + kEntriesPerFetchMax).value());
    ask_at_ = again_at;
    return request;
  }
  void AskAtOnce() { ask_at_ = {}; }
  bool Awaits(raft::NodeId from, const FetchAnswer& answer) const {
    return source_ == from && request_ == answer.number;
  }

 private:
  static constexpr uint64_t kEntriesPerFetchMax = 4096;

  // An entry of a later term follows all announced entries, unless recover_majority has discarded
  // them.
  bool Lacks(raft::EntryId applied) const {
    return applied.index < commit_ && applied.term <= term_;
  }

  raft::NodeId source_;
  raft::Index commit_;         // As the source has announced it,
  raft::Term term_;            // in this term.
  raft::Index applied_;        // This replica's position,
  base::MonotonicTime since_;  // and when it has got there.
  uint64_t request_ = 0;       // The number of the last fetch.
  base::MonotonicTime ask_at_;
  bool is_outdated_ = false;
};

}  // namespace warren::replication
