// Oracle: committed entries are present where they must be.
#pragma once

#include "chaos/sim/oracles/committed_log.h"
#include "chaos/sim/oracles/entry_history.h"
#include "chaos/sim/oracles/member_view.h"
#include "chaos/sim/types.h"
#include "raft/types.h"

namespace warren::sim {

// LeaderCompletenessInv: an entry committed in a term is in the logs of all leaders of later terms.
//
// ElectionSafetyInv: no log contains entries of a leader's term beyond the leader's own log.
//
// MoreUpToDateCorrectInv: a log that would get the vote of a member contains all entries committed
// at that member.
//
// TransferIsComplete: a leader transfers leadership only to a member whose disk contains all
// entries that the leader has committed.
//
// etcd's TLA+ model uses the term of the *entry* for the first and the third invariant. With five
// members this is too strict. For example, a leader of term 6 commits an entry of term 3 and tells
// a member. A disconnected member has an entry of term 4 at the same index. This is harmless,
// because no member that has seen term 6 votes for the disconnected one. So this oracle uses the
// term in which an entry was *committed*.
class Completeness {
 public:
  // All three must outlive this object.
  Completeness(const EntryHistory& history, const CommittedLog& committed, Verdict& verdict)
      : history_(history), committed_(committed), verdict_(verdict) {}

  // Requires: leader.Leads().
  void CheckLeader(const MemberView& leader);
  // If the log of `candidate` is good enough for the vote of `voter`, it must contain the entries
  // committed at `voter`.
  void CheckUpToDate(const MemberView& candidate, const MemberView& voter);
  // `leader` has asked `target` to campaign.
  void CheckTransfer(const MemberView& leader, const MemberView& target);

 private:
  const EntryHistory& history_;
  const CommittedLog& committed_;
  Verdict& verdict_;
};

}  // namespace warren::sim
