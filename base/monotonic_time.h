// MonotonicTime: a point in time as a value. The clock is in base/clock.h; deterministic code does
// not use it, but gets times as arguments.
#pragma once

#include <compare>
#include <initializer_list>
#include <optional>

#include "absl/time/time.h"

namespace warren::base {

// A point in time of a clock that never goes backwards. Its zero has no meaning: only differences
// between times of the same process are useful. Wall-clock time is absl::Time; the two cannot be
// mixed.
class MonotonicTime {
 public:
  constexpr MonotonicTime() = default;
  constexpr explicit MonotonicTime(absl::Duration since_zero) : since_zero_(since_zero) {}

  constexpr absl::Duration SinceZero() const { return since_zero_; }

  friend MonotonicTime operator+(MonotonicTime at, absl::Duration distance) {
    return MonotonicTime(at.since_zero_ + distance);
  }
  friend MonotonicTime operator-(MonotonicTime at, absl::Duration distance) {
    return MonotonicTime(at.since_zero_ - distance);
  }
  friend absl::Duration operator-(MonotonicTime to, MonotonicTime from) {
    return to.since_zero_ - from.since_zero_;
  }
  friend bool operator==(MonotonicTime a, MonotonicTime b) {
    return a.since_zero_ == b.since_zero_;
  }
  friend std::strong_ordering operator<=>(MonotonicTime a, MonotonicTime b) {
    if (a.since_zero_ < b.since_zero_) return std::strong_ordering::less;
    return a == b ? std::strong_ordering::equal : std::strong_ordering::greater;
  }

 private:
  absl::Duration since_zero_;
};

// Returns the first of some deadlines, or nullopt if none is set.
inline std::optional<MonotonicTime> Earliest(
    std::initializer_list<std::optional<MonotonicTime>> times) {
  std::optional<MonotonicTime> earliest;
  for (const auto& time : times) {
    if (time && (!earliest || *time < *earliest)) earliest = time;
  }
  return earliest;
}

}  // namespace warren::base
