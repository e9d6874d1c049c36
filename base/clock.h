// Clock: the source of time. Deterministic code gets times as arguments. The code around it reads a
// Clock that it was given, so that tests can control the time.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::base {

// Thread safety: all clocks may be read and set on any thread.
class Clock {
 public:
  virtual ~Clock() = default;

  virtual MonotonicTime Now() const = 0;   // For timeouts and durations. Never goes backwards.
  virtual absl::Time WallNow() const = 0;  // For display and records. An operator can set it back.
  // Like Now(), but it also advances while the machine is suspended. For the age of messages.
  virtual absl::Duration Uptime() const { return Now().SinceZero(); }
};

// The system's clocks. The monotonic clock stops while the system is suspended.
class SystemClock final : public Clock {
 public:
  MonotonicTime Now() const override;
  absl::Time WallNow() const override;
  absl::Duration Uptime() const override;
};

// The clocks of a machine, except that WallNow() can follow the wall clock of a cluster.
class AgreedClock final : public Clock {
 public:
  explicit AgreedClock(const Clock* machine) : machine_(*machine) {}  // Borrows `machine`.

  MonotonicTime Now() const override { return machine_.Now(); }
  absl::Time WallNow() const override;
  absl::Duration Uptime() const override { return machine_.Uptime(); }
  const Clock& machine() const { return machine_; }

  // WallNow() returns `zero` + Uptime() from now on; without `zero`, the time of the machine.
  void Follow(std::optional<absl::Time> zero) {
    zero_us_ = zero ? absl::ToUnixMicros(*zero) : kUnset;
  }

 private:
  static constexpr int64_t kUnset = INT64_MIN;

  const Clock& machine_;
  std::atomic<int64_t> zero_us_{kUnset};
};

// A clock that changes only when a test advances it.
class ManualClock final : public Clock {
 public:
  ManualClock() : ManualClock(absl::FromUnixSeconds(1'000'000'000)) {}
  explicit ManualClock(absl::Time wall) : wall_nanoseconds_(absl::ToUnixNanos(wall)) {}

  MonotonicTime Now() const override {
    return MonotonicTime(absl::Nanoseconds(monotonic_nanoseconds_.load()));
  }
  absl::Time WallNow() const override { return absl::FromUnixNanos(wall_nanoseconds_.load()); }

  // Advances both clocks. Requires: `by` is not negative.
  void Advance(absl::Duration by);
  // Changes only the wall clock, forwards or backwards, as if an operator had set it.
  void StepWall(absl::Duration by) { wall_nanoseconds_ += absl::ToInt64Nanoseconds(by); }

 private:
  std::atomic<int64_t> monotonic_nanoseconds_{0};
  std::atomic<int64_t> wall_nanoseconds_;
};

}  // namespace warren::base
