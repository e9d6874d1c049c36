// SiteStatus: what one node knows about its site and the other one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/site.h"

namespace warren::broker {

// A standby with a larger lag does not count as following.
inline constexpr absl::Duration kFollowingLagMax = absl::Seconds(5);

// All nodes of both sites know the cut. Only those with a connection know `peer` and `problem`.
struct SiteStatus {
  cluster::Site site{};  // Without its secret.

  // The last cut that the standby has recorded. The standby has every message that was confirmed
  // before it, except in the queues `incomplete`, which are groups of the active site.
  std::optional<absl::Time> cut{};
  std::vector<replication::GroupId> incomplete{};
  std::optional<absl::Duration> lag{};  // The age of the cut. It grows while there is no new one.
  std::optional<uint64_t> lag_bytes{};  // An estimate. Unknown unless the cut is recent.
  // The same for the queue that is furthest behind. A lower bound if an incomplete queue is missing
  // from `queue_lags`.
  std::optional<absl::Duration> largest_lag{};
  // Of the incomplete and the blocked queues, as far as this node knows them.
  std::map<replication::GroupId, absl::Duration> queue_lags{};
  std::optional<absl::Duration> lag_max{};  // The lowest standby-max-lag that is in force.
  std::vector<std::shared_ptr<const cluster::Queue>> blocked{};  // Their lags exceed their limits.
  bool blocks_publishers = false;

  struct Peer {
    cluster::SiteRole role = cluster::SiteRole::kAlone;
    uint64_t epoch = 0;
  };
  std::optional<Peer> peer{};  // While it is connected.
  std::string problem{};       // Why the last connection has failed, until one works.
  uint64_t bytes_sent = 0;     // By this node to the other site, before compression.

  std::vector<std::shared_ptr<const cluster::Queue>> set_aside{};  // The copies at this site.
  uint64_t peer_set_aside = 0;  // Their number at the other site. Valid with `peer`.

  bool IsFollowing() const { return lag && *lag <= kFollowingLagMax && incomplete.empty(); }
};

}  // namespace warren::broker
