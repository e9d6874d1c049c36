// Keys in the trailing metadata of calls to the admin API.
#pragma once

namespace warren::admin::v1 {

// The reply lacks the report of the node with this name.
inline constexpr char kMissingNodeKey[] = "warren-missing-node-bin";
// The same, and the node is running, so it may have clients and lead queues.
inline constexpr char kSilentNodeKey[] = "warren-silent-node-bin";
// A text for the operator about a call that has succeeded.
inline constexpr char kWarningKey[] = "warren-warning-bin";

}  // namespace warren::admin::v1
