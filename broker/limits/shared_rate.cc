#include "broker/limits/shared_rate.h"

#include <algorithm>
#include <utility>

namespace warren::broker {

SharedRate::SharedRate(uint64_t per_second, base::MonotonicTime now)
    : rate_(static_cast<double>(per_second)), whole_(rate_), share_(rate_), refilled_at_(now) {}

// A bucket holds the tokens of one second. All nodes can spend them at once, so it holds fewer in a
// large cluster.
void SharedRate::Refill(base::MonotonicTime now, uint32_t nodes) {
  constexpr double kBurstSecondsOfAllNodes = 4;
  nodes_ = nodes;
  const double added = rate_ * absl::ToDoubleSeconds(now - std::exchange(refilled_at_, now));
  const double capacity = std::max(1.0, rate_ * std::min(1.0, kBurstSecondsOfAllNodes / nodes_));
  whole_ = std::min(whole_ + added, capacity);
  share_ = std::min(share_ + added / nodes_, capacity / nodes_);
}

absl::Duration SharedRate::DelayOf(uint64_t amount) const {
  const auto tokens = static_cast<double>(amount);
  return absl::Seconds(std::max(0.0, std::min(SecondsForWhole(tokens), SecondsForShare(tokens))));
}

// Use beyond the share leaves no debt there.
void SharedRate::Take(uint64_t amount) {
  const auto tokens = static_cast<double>(amount);
  const bool is_of_share = SecondsForShare(tokens) <= SecondsForWhole(tokens);
  share_ = is_of_share ? share_ - tokens : std::max(share_ - tokens, std::min(share_, 0.0));
  whole_ -= tokens;
}

}  // namespace warren::broker
