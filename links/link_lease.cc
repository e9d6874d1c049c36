#include "links/link_lease.h"

#include <optional>
#include <utility>

namespace warren::links {

using broker::LinkRoster;
using replication::NodeId;

void LinkLease::Renew() {
  if (!IsClustered()) return;
  {
    const absl::MutexLock lock(&grant_->mutex);
    if (std::exchange(grant_->is_requested, true)) return;
  }
  const base::MonotonicTime until = core_.shared().clock->Now() + LinkRoster::kLease;
  // A lost request must be repeated before the current lease expires.
  core_.catalog().RenewLinkLease(LinkRoster::kLease / 2,
                                 [grant = grant_, until](std::optional<std::vector<NodeId>> nodes) {
                                   const absl::MutexLock lock(&grant->mutex);
                                   grant->is_requested = false;
                                   if (!nodes.has_value()) return;
                                   grant->until = until;
                                   grant->nodes = *std::move(nodes);
                                 });
}

std::vector<NodeId> LinkLease::Nodes() const {
  if (!IsClustered()) return {core_.shared().node->identity().node};
  const absl::MutexLock lock(&grant_->mutex);
  return core_.shared().clock->Now() < grant_->until ? grant_->nodes : std::vector<NodeId>();
}

// The former owner checks its lease every kRenewInterval, and has another interval to stop.
absl::Duration LinkLease::Handover() const {
  return IsClustered() ? LinkRoster::kLease + 2 * kRenewInterval : absl::ZeroDuration();
}

}  // namespace warren::links
