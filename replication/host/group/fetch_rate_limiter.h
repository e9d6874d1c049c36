// FetchRateLimiter: limits the load of fetching missing entries.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "absl/container/btree_set.h"

#include "base/monotonic_time.h"
#include "raft/types.h"

namespace warren::replication {

// The bandwidth that all shards of a node have used for fetching. Thread safety: any thread.
class FetchBandwidth {
 public:
  base::MonotonicTime paid_until() const {
    const std::lock_guard lock(mutex_);
    return paid_until_;
  }
  // Unused bandwidth can be used later, but at most kBurst of it.
  void Pay(base::MonotonicTime now, absl::Duration cost) {
    const std::lock_guard lock(mutex_);
    paid_until_ = std::max(paid_until_, now - kBurst) + cost;
  }

 private:
  static constexpr absl::Duration kBurst = absl::Milliseconds(100);

  mutable std::mutex mutex_;
  base::MonotonicTime paid_until_;
};

// Shared by all replicas of a shard that lack entries: limits the shard's concurrent requests and
// the node's bytes per second. Otherwise a node that returns after days would take disk and network
// bandwidth from the nodes that serve clients. Received bytes are counted when they arrive, and
// delay the next request according to the rate limit.
//
// The replicas take turns, one request each, so a long queue does not delay the others.
class FetchRateLimiter {
 public:
  FetchRateLimiter(uint32_t requests_max, uint64_t bytes_per_second,
                   std::shared_ptr<FetchBandwidth> bandwidth)
      : requests_max_(requests_max),
        bytes_per_second_(bytes_per_second),
        bandwidth_(std::move(bandwidth)) {}

  // Puts the group at the end of the line, unless it already waits.
  void Wait(raft::GroupId group) {
    if (waiting_.insert(group).second) line_.push_back(group);
  }
  // Returns the group that may send a request now, if any, and removes it from the line.
  std::optional<raft::GroupId> NextTurn(base::MonotonicTime now) {
    const std::optional<base::MonotonicTime> next = NextDeadline();
    if (!next.has_value() || *next > now) return std::nullopt;
    const raft::GroupId group = line_.front();
    line_.pop_front();
    waiting_.erase(group);
    return group;
  }
  // Returns the time of the next turn; nothing if no group waits, or a request must end first.
  std::optional<base::MonotonicTime> NextDeadline() const {
    if (line_.empty() || under_way_ >= requests_max_) return std::nullopt;
    return bandwidth_->paid_until();
  }

  // Changes the number of pending requests by `change`: positive when requests are sent, negative
  // when they end.
  void OnUnderWay(int change) { under_way_ += static_cast<uint32_t>(change); }
  void OnBytes(base::MonotonicTime now, size_t bytes) {
    bandwidth_->Pay(
        now, absl::Seconds(static_cast<double>(bytes) / static_cast<double>(bytes_per_second_)));
  }

 private:
  const uint32_t requests_max_;
  const uint64_t bytes_per_second_;
  const std::shared_ptr<FetchBandwidth> bandwidth_;
  uint32_t under_way_ = 0;
  std::deque<raft::GroupId> line_;
  absl::btree_set<raft::GroupId> waiting_;  // The groups in line_.
};

}  // namespace warren::replication
