// ElectionRateLimiter: limits the rate of elections.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/monotonic_time.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// A queue of groups that lost their leader. A failed node may have led thousands of groups, and all
// their votes at once would delay each other and all other work. A token bucket lets a burst of
// elections start immediately and the others at a steady rate. Recently used groups come first,
// since clients may be waiting for them. Pure.
class ElectionRateLimiter {
 public:
  ElectionRateLimiter(uint32_t burst, uint32_t per_second)
      : burst_(burst), interval_(absl::Seconds(1) / per_second) {}

  // `leader` is the lost leader. `even_if_alive`: start the election even if the node responds.
  struct Turn {
    GroupId group;
    NodeId leader;
    bool even_if_alive = false;
    raft::LogTime used = {};  // When the group was last active.
  };
  void Add(const Turn& turn) { waiting_.insert({{~turn.used.value(), ++added_}, turn}); }

  // Returns the next group whose election may start, if any.
  std::optional<Turn> Next(base::MonotonicTime now) {
    if (waiting_.empty()) return std::nullopt;
    // The bucket is full if next_ is `burst_` intervals ago or earlier.
    next_ = std::max(next_, now - interval_ * burst_);
    if (next_ > now) return std::nullopt;
    next_ = next_ + interval_;
    return waiting_.extract(waiting_.begin()).mapped();
  }
  std::optional<base::MonotonicTime> NextDeadline() const {
    if (waiting_.empty()) return std::nullopt;
    return next_;
  }

 private:
  const uint32_t burst_;
  const absl::Duration interval_;
  // When the next token becomes available. If this is in the past, several tokens are available.
  base::MonotonicTime next_;
  std::map<std::pair<uint64_t, uint64_t>, Turn> waiting_;  // Ordered: most recently used first.
  uint64_t added_ = 0;
};

}  // namespace warren::replication
