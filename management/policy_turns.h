// PolicyTurns: spaces out the changes of a vhost's policies.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/monotonic_time.h"

namespace warren::management {

// A change of a policy takes time for each object of its vhost, on the catalog's shard of all
// nodes. So a vhost has one change at a time, and a pause after a slow one.
//
// Thread safety: any thread that may block.
class PolicyTurns {
 public:
  // Ordinary changes in a large vhost are slow too. This suffices for about a minute of them.
  static constexpr absl::Duration kCreditWithoutQuota = absl::Minutes(8);

  explicit PolicyTurns(const base::Clock* clock) : clock_(*clock) {}

  // Waits for the vhost's turn, and calls `change`. Returns false if it is cancelled before that.
  // The vhost may postpone pauses up to a sum of `credit`.
  bool Run(const std::string& vhost, absl::FunctionRef<bool()> is_cancelled,
           absl::FunctionRef<void()> change, absl::Duration credit = absl::ZeroDuration()) {
    while (!TryBegin(vhost)) {
      if (is_cancelled()) return false;
      absl::SleepFor(kRetryAfter);
    }
    const base::MonotonicTime began = clock_.Now();
    change();
    const base::MonotonicTime now = clock_.Now();
    const absl::Duration excess = std::max(now - began - kUsualTimeMax, absl::ZeroDuration());
    const absl::MutexLock lock(&mutex_);
    std::erase_if(owed_until_, [now](const auto& each) { return each.second <= now; });
    base::MonotonicTime& until = owed_until_.try_emplace(vhost, now).first->second;
    const absl::Duration owed = std::min(until - now + kPauseFactor * excess, credit + kPauseMax);
    until = now + owed;
    busy_until_[vhost] = now + std::max(owed - credit, absl::ZeroDuration());
    return true;
  }

 private:
  static constexpr absl::Duration kRetryAfter = absl::Milliseconds(5);
  static constexpr absl::Duration kUsualTimeMax = absl::Milliseconds(50);
  static constexpr absl::Duration kPauseMax = absl::Seconds(10);
  static constexpr int kPauseFactor = 8;

  bool TryBegin(const std::string& vhost) {
    const base::MonotonicTime now = clock_.Now();
    const absl::MutexLock lock(&mutex_);
    std::erase_if(busy_until_,
                  [now](const auto& each) { return each.second && *each.second <= now; });
    return busy_until_.try_emplace(vhost).second;
  }

  const base::Clock& clock_;
  absl::Mutex mutex_;
  // nullopt: a change runs.
  std::map<std::string, std::optional<base::MonotonicTime>> busy_until_ ABSL_GUARDED_BY(mutex_);
  // When the pauses would end, including the postponed ones.
  std::map<std::string, base::MonotonicTime> owed_until_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::management
