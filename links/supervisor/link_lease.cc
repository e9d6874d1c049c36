#include "links/supervisor/link_lease.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace warren::links {

using broker::LinkRoster;
using replication::NodeId;

void LinkLease::Renew() {
  const base::MonotonicTime now = core_.shared().clock->Now();
  if (!IsClustered() || now < renew_at_) return;
  const absl::Duration length = OwnLength();
  renew_at_ = now + kRenewInterval * (length / LinkRoster::kLease - 1);
  core_.catalog().RenewLinkLease(
      length, [grant = grant_, now, length](std::optional<std::vector<NodeId>> nodes) {
        const absl::MutexLock lock(&grant->mutex);
        if (!nodes.has_value() || now < grant->asked_at) return;
        grant->asked_at = now;
        grant->length = length;
        grant->nodes = *std::move(nodes);
      });
}

std::vector<NodeId> LinkLease::Nodes() const {
  if (!IsClustered()) return {core_.shared().node->identity().node};
  // If the factor has fallen, other nodes no longer wait for the whole length.
  const absl::Duration present = OwnLength();
  const absl::MutexLock lock(&grant_->mutex);
  const base::MonotonicTime until = grant_->asked_at + std::min(grant_->length, present);
  return core_.shared().clock->Now() < until ? grant_->nodes : std::vector<NodeId>();
}

// The former owner checks its lease every kRenewInterval, and has another interval to stop.
absl::Duration LinkLease::Handover() const {
  if (!IsClustered()) return absl::ZeroDuration();
  uint32_t factor = 1;
  for (const replication::MatrixRow& row : core_.shared().node->Reachability()) {
    factor = std::max(factor, row.timeout_factor);
  }
  return (LinkRoster::kLease + 2 * kRenewInterval) * factor;
}

absl::Duration LinkLease::OwnLength() const {
  const replication::ShardedNode& node = *core_.shared().node;
  for (const replication::MatrixRow& row : node.Reachability()) {
    if (row.observer == node.identity().node) return LinkRoster::kLease * row.timeout_factor;
  }
  return LinkRoster::kLease;
}

}  // namespace warren::links
