#include "federation/destination_room.h"

#include <algorithm>

namespace warren::federation {

bool DestinationRoom::NeedsLength(const queue::QueueConfig& config) {
  constexpr uint64_t kDroppingLengthMin = 50;
  const bool is_very_short = config.overflow == queue::Overflow::kDropHead &&
                             config.max_length.value_or(UINT64_MAX) < kDroppingLengthMin;
  return (config.max_length || config.max_length_bytes) && !is_very_short;
}

void DestinationRoom::OnPublished(size_t body_bytes) {
  ++published_;
  published_bytes_ += body_bytes;
  largest_bytes_ = std::max<uint64_t>(largest_bytes_, body_bytes);
  recent_bytes_ += body_bytes;
  recent_largest_bytes_ = std::max<uint64_t>(recent_largest_bytes_, body_bytes);
}

void DestinationRoom::OnLength(uint64_t length, uint64_t accepted_before) {
  length_ = length;
  accepted_before_length_ = accepted_before;
}

void DestinationRoom::OnRefused(const queue::QueueConfig& config, base::MonotonicTime now) {
  constexpr absl::Duration kUnknownLimitTimeMax = absl::Seconds(160);
  const Pace pace = PaceFor(config, 0);
  if (pace == Pace::kOneAtATime || pace == Pace::kWait) return;
  if (now > unknown_limit_until_ + 4 * kUnknownLimitTimeMax) {
    unknown_limit_time_ = absl::Seconds(10);
  } else if (!HasUnknownLimit(now)) {
    unknown_limit_time_ = std::min(2 * unknown_limit_time_, kUnknownLimitTimeMax);
  }
  unknown_limit_until_ = now + unknown_limit_time_;
}

DestinationRoom::Pace DestinationRoom::PaceFor(const queue::QueueConfig& config,
                                               size_t unconfirmed) const {
  if (!NeedsLength(config)) return Pace::kUnordered;
  const Pace if_full =
      config.overflow == queue::Overflow::kRejectPublish ? Pace::kOneAtATime : Pace::kWait;
  if (!length_) return if_full;
  const uint64_t length = *length_ + (accepted_ - accepted_before_length_) + unconfirmed + 1;
  const uint64_t length_max = config.max_length.value_or(UINT64_MAX);
  const uint64_t bytes_max = config.max_length_bytes.value_or(UINT64_MAX);
  if (config.overflow == queue::Overflow::kDropHead) {
    const uint64_t bytes =
        std::min(recent_bytes_ + recent_largest_bytes_, length * recent_largest_bytes_);
    return length <= length_max && bytes <= bytes_max ? Pace::kUnordered : Pace::kWait;
  }
  // The last tenth is for other publishers.
  const bool surely_fits =
      length <= length_max / 10 * 9 && length * largest_bytes_ <= bytes_max / 10 * 9;
  if (surely_fits && accepted_ > 0) return Pace::kUntilRefused;
  const uint64_t mean_bytes = published_bytes_ / std::max<uint64_t>(published_, 1);
  const bool may_fit = length == 1 || (length <= length_max && length * mean_bytes <= bytes_max);
  return may_fit ? Pace::kOneAtATime : if_full;
}

}  // namespace warren::federation
