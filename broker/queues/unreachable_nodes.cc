#include "broker/queues/unreachable_nodes.h"

namespace warren::broker {

void UnreachableNodes::Note(replication::NodeId node, bool is_there, base::MonotonicTime now) {
  if (is_there) {
    since_.erase(node);
  } else {
    since_.try_emplace(node, now);
  }
}

bool UnreachableNodes::IsLong(replication::NodeId node, base::MonotonicTime now) const {
  const auto found = since_.find(node);
  return found != since_.end() && now - found->second >= timeout_;
}

}  // namespace warren::broker
