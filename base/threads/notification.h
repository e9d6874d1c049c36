// Notification: one thread notifies others of a single event.
#pragma once

#include <condition_variable>
#include <mutex>

#include "absl/time/time.h"

#include "base/threads/timed_wait.h"

namespace warren::base {

// Thread safety: all functions may be called on any thread.
class Notification {
 public:
  Notification() = default;
  Notification(const Notification&) = delete;
  Notification& operator=(const Notification&) = delete;

  // Must be called at most once. The object may be destroyed as soon as WaitFor() returns true.
  void Notify() {
    const std::lock_guard lock(mutex_);
    notified_ = true;
    changed_.notify_all();
  }
  // Returns false if `at_most` has passed without a call of Notify().
  [[nodiscard]] bool WaitFor(absl::Duration at_most) {
    std::unique_lock lock(mutex_);
    return base::WaitFor(changed_, lock, at_most, [this] { return notified_; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool notified_ = false;
};

}  // namespace warren::base
