#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"

namespace warren::links {

// The rate of a link: a moving average of some seconds. A plain value.
class Throughput {
 public:
  // Call once a second with the number of messages that the link has moved since the last call.
  void Add(uint64_t moved) { rate_ += (static_cast<double>(moved) - rate_) / kSeconds; }

  double rate() const { return rate_; }  // In messages per second.

  // Returns how long a message that arrives in the source queue now will probably wait there:
  // waiting messages = rate * time that each one waits (Little's law). `workers` links with about
  // the same rate share the queue. Returns nullopt if the backlog is unknown.
  std::optional<absl::Duration> Lag(std::optional<uint64_t> backlog, uint32_t workers) const {
    if (!backlog) return std::nullopt;
    return absl::Seconds(static_cast<double>(*backlog) / (std::max(rate_, kRateMin) * workers));
  }

 private:
  static constexpr double kSeconds = 5;
  static constexpr double kRateMin = 0.1;  // Keeps the lag of a link that stands still finite.

  double rate_ = 0;
};

}  // namespace warren::links
