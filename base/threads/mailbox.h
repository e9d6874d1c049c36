// Mailbox: passes items from many threads to one thread.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "base/threads/timed_wait.h"

namespace warren::base {

// Many threads post items, one thread drains them. Items are drained together, so a burst costs
// only one wake-up, and a running thread is not woken.
//
// TryPost() respects the size limit: if it returns false, the caller drops or refuses the item.
// Post() ignores the limit, for items that must not be lost and are limited by other means.
//
// Thread safety: any thread may post; only one thread may drain and wait.
template <typename T>
class Mailbox {
 public:
  explicit Mailbox(size_t items_max) : items_max_(items_max) {}
  // `wake` is called, without a lock, whenever an item is added to an empty mailbox. Use it if the
  // owner does not wait with Wait().
  Mailbox(size_t items_max, absl::AnyInvocable<void()> wake)
      : items_max_(items_max), wake_(std::move(wake)) {}

  bool TryPost(T item) { return Put(std::move(item), items_max_); }
  void Post(T item) { Put(std::move(item), SIZE_MAX); }

  // Appends all items to `out` in the order in which they were posted.
  void Drain(std::vector<T>* out) {
    const std::lock_guard lock(mutex_);
    if (out->empty()) {
      out->swap(items_);
      return;
    }
    for (T& item : items_) out->push_back(std::move(item));
    items_.clear();
  }

  // Waits until there is an item, Interrupt() was called, or `at_most` has passed.
  void Wait(absl::Duration at_most) {
    std::unique_lock lock(mutex_);
    const auto is_over = [this] { return !items_.empty() || interrupted_; };
    if (is_over() || at_most <= absl::ZeroDuration()) return;
    waits_ = true;
    WaitFor(arrived_, lock, at_most, is_over);
    waits_ = false;
  }
  // Makes the current and all later calls of Wait() return immediately. Call it at shutdown.
  void Interrupt() {
    const std::lock_guard lock(mutex_);
    interrupted_ = true;
    arrived_.notify_one();
  }

  size_t size() const {
    const std::lock_guard lock(mutex_);
    return items_.size();
  }

 private:
  bool Put(T item, size_t items_max) {
    bool was_empty = false;
    {
      const std::lock_guard lock(mutex_);
      if (items_.size() >= items_max) return false;
      was_empty = items_.empty();
      items_.push_back(std::move(item));
      if (was_empty && waits_) arrived_.notify_one();
    }
    if (was_empty && wake_) wake_();
    return true;
  }

  const size_t items_max_;
  absl::AnyInvocable<void()> wake_;
  mutable std::mutex mutex_;  // Guards all following members.
  std::condition_variable arrived_;
  bool waits_ = false;
  bool interrupted_ = false;
  std::vector<T> items_;
};

}  // namespace warren::base
