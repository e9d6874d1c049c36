// Signal: tells listeners on other threads that something has changed.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <utility>

namespace warren::base {

// Lets a thread sleep until a value changes, instead of polling it. A listener runs on the thread
// that calls Emit(). It must be short, and must not use the signal.
//
// Thread safety: any thread.
class Signal {
 public:
  // The listener is not called any more after its subscription was destroyed.
  using Subscription = std::shared_ptr<void>;

  // The subscription must not outlive the signal.
  [[nodiscard]] Subscription Subscribe(std::function<void()> listener) {
    const std::lock_guard lock(mutex_);
    const auto added = listeners_.insert(listeners_.end(), std::move(listener));
    return {&*added, [this, added](void*) {
              const std::lock_guard erasing(mutex_);
              listeners_.erase(added);
            }};
  }

  void Emit() {
    const std::lock_guard lock(mutex_);
    for (const std::function<void()>& listener : listeners_) listener();
  }

 private:
  std::mutex mutex_;
  std::list<std::function<void()>> listeners_;
};

}  // namespace warren::base
