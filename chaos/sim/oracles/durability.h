// Oracle: acknowledged data is on the disks.
#pragma once

#include <functional>
#include <vector>

#include "chaos/sim/oracles/committed_log.h"
#include "chaos/sim/oracles/member_view.h"
#include "chaos/sim/types.h"
#include "raft/message.h"
#include "raft/output.h"
#include "raft/types.h"

namespace warren::sim {

// PromiseIsDurable: a vote or an acknowledgement that is sent would survive a crash of its sender
// at this moment, and acknowledged entries are those of the leader.
//
// BelievesWhatIs: entries that a member considers durable are on its disk.
//
// CommittedIsDurableInv: an entry that a leader commits is on the disks of a majority; while joint,
// of both majorities. The leader's own disk need not contain it.
//
// QuorumLogInv: no majority of a member's configuration could elect a leader without the entries
// that this member has applied. (Entries above that may have been committed by a later
// configuration.)
//
// CommittedIsKept: a disk does not replace an entry that was committed in the member's term or
// earlier. It may replace an entry that a leader of a later term has committed without this member.
//
// BodiesAreKept: a disk contains all entries that its snapshot lists as live, unless they were
// settled since.
class Durability {
 public:
  using Members = std::vector<const MemberView*>;  // By id - 1.

  // All three must outlive this object; `members` may grow.
  Durability(const Members& members, const CommittedLog& committed, Verdict& verdict)
      : members_(members), committed_(committed), verdict_(verdict) {}

  void OnSent(const MemberView& sender, const raft::Message& message);
  // The core of `member` considers its log durable up to `durable`.
  void CheckBelief(const MemberView& member, raft::Index durable);
  // `leader` has just committed entries.
  void OnCommit(const MemberView& leader);
  // `member` submits `output` to its disk.
  void OnWrite(const MemberView& member, const raft::Output& output);

  void CheckQuorumLog(const MemberView& member);
  void CheckBodies(const MemberView& member);

 private:
  void CheckVote(const MemberView& voter, const raft::Message& vote);
  void CheckAck(const MemberView& sender, const raft::Message& ack);
  // True if the voters in `half` for which `holds` returns true are a majority.
  bool IsMajority(const raft::NodeSet& half,
                  const std::function<bool(const MemberView&)>& holds) const;
  const MemberView& Member(raft::NodeId id) const { return *members_[id.value() - 1]; }

  const Members& members_;
  const CommittedLog& committed_;
  Verdict& verdict_;
};

}  // namespace warren::sim
