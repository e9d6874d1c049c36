// Keys in the trailing metadata of calls to the admin API. Each value is the name of a node.
#pragma once

namespace warren::admin::v1 {

// The reply lacks the report of this node.
inline constexpr char kMissingNodeKey[] = "warren-missing-node-bin";
// The same, and the node is running, so it may have clients and lead queues.
inline constexpr char kSilentNodeKey[] = "warren-silent-node-bin";

}  // namespace warren::admin::v1
