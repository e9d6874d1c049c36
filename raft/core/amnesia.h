// Amnesia: recovery of a member that may have forgotten what it acknowledged.
#pragma once

#include "raft/core/log.h"
#include "raft/membership.h"
#include "raft/message.h"
#include "raft/node_set.h"
#include "raft/types.h"

namespace warren::raft {

// If a disk loses its latest writes, the member may have acknowledged entries that it no longer
// has, and voted in terms that it no longer knows. Such an amnesiac member still accepts entries,
// but it does not answer votes, pre-votes, reads or quorum checks until both conditions hold:
//
//   1. Every other voter has reported its term. A candidate that received a forgotten vote is one
//      of these voters and has entered that term, so no forgotten vote belongs to a term above the
//      largest one reported. A candidate that has restarted may report a lower term, because it
//      sends vote requests before it stores the term. But its restart made the forgotten vote void:
//      vote responses name the candidate's incarnation. So reports of amnesiac members count, too.
//      Reports of a majority would not be enough. With five voters, the candidate could be the one
//      that has not reported. It could then win with its own vote, the forgotten vote, and the vote
//      of a member that reported before it voted.
//   2. The leader of that term or a later one has reported its commit index, after it reset its
//      progress for this member and committed an entry of its own term. Before that, it may not
//      know everything that earlier leaders committed. This member has stored and applied all
//      entries up to that index, so it asked the right set of voters.
//
// Afterwards the member votes only in later terms: it records a vote for the current leader in the
// current term. The only member of a group has nobody to ask, so it starts without this state.
class Amnesia {
 public:
  // Records a kTermReply. Replies to queries of an earlier incarnation are ignored. `term` is this
  // member's term, which must be at least that of the reply.
  void OnReply(const Message& reply, Incarnation asked_in, Term term);
  // Discards the report of the previous term's leader.
  void OnTermChange() { leader_ = NodeId(); }

  // If both conditions hold, returns the leader that this member must record as its vote. Otherwise
  // returns none.
  NodeId CuredBy(NodeId self, const Membership& membership, const Log& log, Index applied) const;

 private:
  NodeSet told_;
  NodeId leader_;  // Leader of the current term, if it has reported.
  Index leader_commit_;
};

}  // namespace warren::raft
