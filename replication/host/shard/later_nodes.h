// kLaterNodes: lets a request reach nodes that the shard does not know yet.
#pragma once

#include "replication/protocol/types.h"

namespace warren::replication {

// Among the members of Shard::Ask(), stands for each node that becomes reachable while the request
// waits. A node that has just started has not heard of its peers yet.
inline constexpr NodeId kLaterNodes;

}  // namespace warren::replication
