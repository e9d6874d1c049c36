// UnreachableNodes: which nodes are unreachable, and since when.
#pragma once

#include <cstdint>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "replication/protocol/types.h"

namespace warren::broker {

// Classic queues have one replica. While its node restarts, requests wait. If the node is
// unavailable for longer than `timeout`, requests are refused. This applies to all queues of the
// node, including those that were not in use.
//
// Thread safety: a plain value.
class UnreachableNodes {
 public:
  explicit UnreachableNodes(absl::Duration timeout) : timeout_(timeout) {}

  // Call periodically for each node. An absence starts when it is first reported.
  void Note(replication::NodeId node, bool is_there, base::MonotonicTime now);
  bool IsLong(replication::NodeId node, base::MonotonicTime now) const;

 private:
  const absl::Duration timeout_;
  absl::flat_hash_map<replication::NodeId, base::MonotonicTime> since_;
};

}  // namespace warren::broker
