// The state of each role. A role's state does not exist in the other roles.
#pragma once

#include <memory>
#include <variant>

#include "raft/core/vote_tally.h"
#include "raft/types.h"

namespace warren::raft {

class Leader;

struct Following {
  NodeId leader;  // None if unknown.
  // Liveness::kNode only:
  bool suspected = false;  // The host's failure detector suspects the leader's node.
  bool doubted = false;    // Another member campaigned, and the leader has been silent since.
};

struct Campaigning {
  bool pre_vote = false;
  VoteTally votes;
};

using RoleData = std::variant<Following, Campaigning, std::unique_ptr<Leader>>;

}  // namespace warren::raft
