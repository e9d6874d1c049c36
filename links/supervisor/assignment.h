#pragma once

#include <map>
#include <vector>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "links/link.h"
#include "replication/protocol/types.h"

namespace warren::links {

// Decides which links this node runs. No link runs on two nodes at the same time: when PlaceLinks()
// moves a link, the old node stops it immediately, and the new node waits before it starts it.
//
// A plain value. Deterministic.
class Assignment {
 public:
  // `handover`: the time to wait; see LinkLease::Handover().
  Assignment(replication::NodeId self, absl::Duration handover)
      : self_(self), handover_(handover) {}

  // A longer time also applies to the links that are waiting; a shorter one does not.
  void SetHandover(absl::Duration handover);

  // Call regularly. Returns true if Owns() or MayRun() may have changed since the previous call.
  // `links`: all links of the cluster, sorted. `nodes`: the nodes that may run links; empty if this
  // node must not run links.
  bool Update(const std::vector<LinkId>& links, const std::vector<replication::NodeId>& nodes,
              base::MonotonicTime now);

  bool Owns(const LinkId& link) const { return start_at_.contains(link); }
  // Returns true if this node owns the link and has waited for the handover.
  bool MayRun(const LinkId& link) const;

 private:
  void Place();

  const replication::NodeId self_;
  absl::Duration handover_;
  // The arguments of the latest Update().
  std::vector<LinkId> links_;
  std::vector<replication::NodeId> nodes_;
  base::MonotonicTime now_;
  std::map<LinkId, base::MonotonicTime> start_at_;  // For each link of this node.
};

}  // namespace warren::links
