// ShardClock: the cluster's clocks, as a shard knows them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "raft/types.h"
#include "replication/liveness/clock_choice.h"

namespace warren::replication {

// Until the nodes have chosen their clocks, the shard uses those of its own node as an estimate.
// GroupPorts has the contracts.
//
// Thread safety: its shard only.
class ShardClock {
 public:
  // Without `own`, no choice will arrive. `clock` must outlive this object.
  ShardClock(const base::Clock* clock, std::optional<ClusterClocks> own)
      : clock_(clock), clocks_(own.value_or(ClusterClocks())), expects_choice_(own.has_value()) {}

  void OnChosen(const ClusterClocks& clocks) {
    clocks_ = clocks;
    is_chosen_ = true;
  }
  const ClusterClocks& clocks() const { return clocks_; }

  raft::LogTime EstimatedTime() const {
    const int64_t time = absl::ToUnixMicros(clocks_.log + clock_->Uptime());
    return raft::LogTime(static_cast<uint64_t>(std::max<int64_t>(time, 1)));
  }
  std::optional<raft::LogTime> ClusterTime() const {
    return is_chosen_ ? std::optional(EstimatedTime()) : std::nullopt;
  }
  // A node without a majority learns no clock, but its groups with one replica must go on.
  bool AwaitsChoice() {
    if (is_chosen_ || !expects_choice_) return false;
    if (!awaited_since_) awaited_since_ = clock_->Now();
    return clock_->Now() - *awaited_since_ < kWaitMax;
  }

 private:
  static constexpr absl::Duration kWaitMax = absl::Seconds(3);

  const base::Clock* const clock_;
  ClusterClocks clocks_;
  const bool expects_choice_;
  bool is_chosen_ = false;
  std::optional<base::MonotonicTime> awaited_since_;
};

}  // namespace warren::replication
