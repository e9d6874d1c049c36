// Chooses the members that a mirrored queue gains and loses.
#pragma once

#include <cstddef>
#include <vector>

#include "cluster/placement/placement.h"
#include "replication/protocol/types.h"

namespace warren::cluster {

struct MirrorGoal {
  size_t size = 1;
  std::vector<replication::NodeId> named = {};  // The nodes that the policy names; at most `size`.
};

// Adds the named nodes that are open, and then others as AddMembers() does. The result can have
// more than `goal.size` members: the old ones stay until the new ones have copied the queue.
std::vector<replication::NodeId> AddMirrors(std::vector<replication::NodeId> members,
                                            const MirrorGoal& goal,
                                            const std::vector<Place>& places);

// Keeps at most `goal.size` members. Prefers the `ready` ones, which run and have the messages,
// then the named ones, then the first ones. The home is a named node if there is one among them.
std::vector<replication::NodeId> DropMirrors(std::vector<replication::NodeId> members,
                                             const MirrorGoal& goal,
                                             const std::vector<replication::NodeId>& ready);

}  // namespace warren::cluster
