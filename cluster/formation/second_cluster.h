// SecondCluster: what a node knows about the other side of a recover_majority.
#pragma once

#include <string>
#include <vector>

#include "raft/types.h"

namespace warren::cluster {

// The texts are for operators, and empty if they do not apply.
struct SecondCluster {
  std::string why_superseded{};  // This node is on the old side, and serves no clients.
  std::vector<raft::NodeId> continuing_nodes{};  // The members of the other side in that case.
  // Running nodes of the other side.
  std::string stopped_nodes{};  // They are superseded, and serve no clients.
  std::string serving_nodes{};  // They have not stopped, and neither has this node.
  friend bool operator==(const SecondCluster&, const SecondCluster&) = default;
};

}  // namespace warren::cluster
