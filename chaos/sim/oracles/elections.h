// Oracle: votes and elections.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "chaos/sim/oracles/member_view.h"
#include "chaos/sim/types.h"
#include "raft/types.h"

namespace warren::sim {

// MoreThanOneLeaderInv: a term has one leader, in a single life of its process. A member that led,
// restarted and led the same term again could assign the same ids to different entries.
//
// OneVotePerTerm: a member grants at most one vote per term, even across crashes.
//
// ElectionQuorum: a leader has the votes of a majority; while joint, of both majorities.
//
// AmnesiacVoted: a member that is marked as amnesiac on its disk does not vote.
class Elections {
 public:
  // `verdict` must outlive this object.
  explicit Elections(Verdict& verdict) : verdict_(verdict) {}

  // `voter` has sent a vote for `candidate`, or has counted its own vote.
  void OnVote(const MemberView& voter, raft::NodeId candidate, raft::Term term);
  // `member` has lost data that it acknowledged. Its votes for itself no longer matter, because the
  // candidate that relied on them no longer exists.
  void OnForgot(raft::NodeId member);
  // `leader` has become leader.
  void OnWon(const MemberView& leader);

 private:
  struct Ballot {
    raft::NodeId leader;
    uint64_t life = 0;
    std::map<raft::NodeId, raft::NodeId> votes;  // Maps voters to candidates.
  };

  Ballot& Of(raft::Term term);
  static bool IsMajority(const raft::NodeSet& voters, const Ballot& ballot, raft::NodeId candidate);

  Verdict& verdict_;
  std::vector<Ballot> ballots_;  // By term.
};

}  // namespace warren::sim
