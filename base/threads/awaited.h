// Awaited: a result that another thread provides.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <variant>

#include "absl/time/time.h"

#include "base/threads/timed_wait.h"

namespace warren::base {

// For a thread that posts work to another one and waits for its result. The result may arrive after
// the waiter has given up and is gone. Awaited<> has no value, and only signals the end.
//
// Thread safety: one thread waits. Copies of the callback may be called on any thread.
template <typename T = std::monostate>
class Awaited {
 public:
  // Returns the callback that provides the result. Only its first call counts.
  auto Callback() const {
    return [state = state_](T result = T()) {
      const std::lock_guard lock(state->mutex);
      if (!state->result) state->result.emplace(std::move(result));
      state->changed.notify_all();
    };
  }

  T Wait() {
    std::unique_lock lock(state_->mutex);
    state_->changed.wait(lock, [this] { return state_->result.has_value(); });
    return *std::move(state_->result);
  }
  // Returns nullopt after `at_most`; it may then be called again.
  std::optional<T> WaitFor(absl::Duration at_most) {
    std::unique_lock lock(state_->mutex);
    base::WaitFor(state_->changed, lock, at_most, [this] { return state_->result.has_value(); });
    return std::move(state_->result);
  }

 private:
  struct State {
    std::mutex mutex;
    std::condition_variable changed;
    std::optional<T> result;
  };

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Calls begin(done), and returns the argument of done(). `begin` lives until then, so the work that
// it posts may refer to the caller's variables.
template <typename T = std::monostate, typename Begin>
T Await(Begin begin) {
  Awaited<T> awaited;
  begin(awaited.Callback());
  return awaited.Wait();
}

}  // namespace warren::base
