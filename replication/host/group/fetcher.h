// Fetcher: fetches the log entries that a replica lacks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"

#include "base/containers/interval_set.h"
#include "base/growing_timeout.h"
#include "base/monotonic_time.h"
#include "raft/node_set.h"
#include "raft/term_runs.h"
#include "raft/types.h"
#include "replication/host/config.h"
#include "replication/host/group/fetch_message.h"
#include "replication/host/planted_bug.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// Fetches entries that are part of a snapshot but were never received, or that were damaged on
// disk, in pieces from the other members:
//
//     wanted --Poll--> asked --OnAnswer--> being stored --OnStored--> done
//        ^               |
//        +---- no answer, or this member does not have them
//
// An entry is accepted only if its term is the one in `terms`. Entries that a member reports as
// dead are not needed: they were consumed after the snapshot. An answer counts however late it is,
// and each timeout doubles the next one, so slow members only make the fetch slower.
//
// Pure; owned by one group.
class Fetcher {
 public:
  using TrustsFn = absl::FunctionRef<bool(NodeId)>;
  using SendFn = absl::FunctionRef<void(NodeId, const FetchRequest&)>;

  // Entries above `base` are needed for replay, even if they are dead.
  Fetcher(const GroupConfig& config, base::IntervalSet missing, raft::Index base,
          raft::TermRuns terms, const raft::NodeSet& sources, HostBug bug = HostBug::kNone);

  // Ends the requests that have timed out. Returns whether Ask() would send a request.
  bool Poll(base::MonotonicTime now, TrustsFn trusts);
  // Sends one request, if there is an entry to ask for and a member to ask. `number` must differ
  // from that of earlier requests, also those of an earlier Fetcher of this replica.
  void Ask(base::MonotonicTime now, uint64_t number, TrustsFn trusts, SendFn send);
  // Returns when to call Poll() next if no answer arrives.
  std::optional<base::MonotonicTime> NextDeadline() const;

  // Returns the entries to store, in order.
  std::vector<raft::Entry> OnAnswer(base::MonotonicTime now, NodeId from, FetchAnswer answer);
  void OnStored(const base::IntervalSet& indexes);
  // Call when the connection to `node` is lost: pending requests to it will not be answered.
  void OnNodeLost(NodeId node);

  // Returns whether the entry is missing and has not been received yet.
  bool Lacks(raft::Index index) const { return lacking_.Contains(index.value()); }
  // Returns true if all missing entries have been stored.
  bool IsDone() const { return lacking_.empty() && storing_.empty(); }
  // Returns the remaining missing entries if every source has reported that it does not have them,
  // otherwise an empty set. The sources are asked again after a while.
  base::IntervalSet Unobtainable() const;
  // A summary of the sources' answers about the missing entries above `base`.
  struct Reports {
    bool has_replica = false;  // Any source.
    bool has_details = true;   // From all that are not lost; see FetchAnswer.
    bool has_damaged = false;
    // Both mean that a source has applied such an entry. Only the second proves that it also has
    // the committed entries after it.
    bool has_dropped = false;
    bool has_later_snapshot = false;  // It ends at an entry that this log lacks.
  };
  Reports GetReports() const;
  // Call if all other nodes are lost. Unobtainable() then needs no report from them. No replica on
  // `nodes` may have applied an entry above `applied`.
  void RelyOnlyOn(const raft::NodeSet& nodes, raft::Index applied);
  std::optional<raft::Index> applied_by_others() const {
    return applied_by_others_;
  }  // After that.
  // Returns the missing entries that a replica on each of these nodes has reported not to have. A
  // node without a replica proves nothing, because its replica may have moved.
  base::IntervalSet LackedBy(const raft::NodeSet& nodes) const;
  // Adds entries that were damaged later. The other arguments replace those of the constructor.
  void AddMissing(base::IntervalSet missing, raft::Index base, raft::TermRuns terms);
  void AddSources(const raft::NodeSet& nodes);
  // Stops asking for these entries. Call OnStored() when their replacements are stored.
  void GiveUp(const base::IntervalSet& indexes);
  uint32_t under_way() const { return static_cast<uint32_t>(asked_.size()); }
  uint64_t missing() const { return lacking_.size() + storing_.size(); }
  uint64_t dead() const { return dead_; }
  uint64_t fetched() const { return fetched_; }

 private:
  struct Asked {
    NodeId node;
    base::IntervalSet indexes;
    base::MonotonicTime since;
    base::MonotonicTime until;
  };
  struct Source {
    NodeId node;
    base::IntervalSet refused;  // Entries that this source does not have.
    base::IntervalSet damaged;  // Refused in an answer that has reported damage.
    base::MonotonicTime busy_until;
    bool has_replica = true;  // According to its last answer.
    bool has_details = false;
    bool is_lost = false;
  };
  // Returns the position of the next source to ask, and the entries that it may have.
  std::optional<size_t> PickSource(base::MonotonicTime now, TrustsFn trusts,
                                   base::IntervalSet* open) const;
  void EndLateRequests(base::MonotonicTime now);
  void EndRequest(base::MonotonicTime now, const FetchAnswer& answer);

  const GroupConfig& config_;
  raft::Index base_;
  raft::TermRuns terms_;
  const HostBug bug_;
  Reports reports_;
  base::GrowingTimeout timeout_;
  base::IntervalSet lacking_;  // Wanted or asked.
  base::IntervalSet storing_;
  std::map<uint64_t, Asked> asked_;
  std::optional<raft::Index> applied_by_others_;
  std::vector<Source> sources_;
  size_t next_source_ = 0;
  uint64_t dead_ = 0;
  uint64_t fetched_ = 0;
  // The time since which no source has been available.
  std::optional<base::MonotonicTime> idle_since_;
};

}  // namespace warren::replication
