#pragma once

#include <vector>

#include "links/link.h"
#include "replication/protocol/types.h"

namespace warren::links {

// Chooses the node that runs each link, by rendezvous hashing. The node of a link depends only on
// its id and on the nodes, so defining a link moves no other. When a node is added or removed, only
// the links that it gets or had move. The workers of a definition take the nodes in turn.
//
// Returns the owners in the order of `links`. Requires: `nodes` is not empty.
std::vector<replication::NodeId> PlaceLinks(const std::vector<LinkId>& links,
                                            std::vector<replication::NodeId> nodes);

}  // namespace warren::links
