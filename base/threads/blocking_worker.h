// BlockingWorker: a thread for calls that may hang, such as those to a file system.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"

namespace warren::base {

// Runs tasks in order. A caller waits for its task, so normally the task seems to run during the
// call. After one task has taken too long, no caller waits until the thread has caught up. Tasks
// can outlive the worker, so they must own their data.
//
// Thread safety: any thread.
class BlockingWorker {
 public:
  explicit BlockingWorker(std::string thread_name)
      : thread_([state = state_, name = std::move(thread_name)] {
          NameThisThread(name);
          Work(*state);
        }) {}
  BlockingWorker(const BlockingWorker&) = delete;
  BlockingWorker& operator=(const BlockingWorker&) = delete;
  // Does not wait for pending tasks.
  ~BlockingWorker() {
    std::unique_lock lock(state_->mutex);
    state_->is_stopping = true;
    const bool is_idle = state_->done == state_->added;
    lock.unlock();
    state_->changed.notify_all();
    is_idle ? thread_.join() : thread_.detach();
  }

  void Run(absl::AnyInvocable<void()> task, absl::Duration wait_max) {
    State& state = *state_;
    std::unique_lock lock(state.mutex);
    state.tasks.push_back(std::move(task));
    const uint64_t number = ++state.added;
    state.changed.notify_all();
    const auto is_over = [&] { return state.done >= number || state.is_late; };
    if (!WaitFor(state.changed, lock, wait_max, is_over)) state.is_late = true;
  }
  // Returns the number of tasks that have not finished.
  size_t pending() const {
    const std::lock_guard lock(state_->mutex);
    return static_cast<size_t>(state_->added - state_->done);
  }

 private:
  struct State {
    std::mutex mutex;
    std::condition_variable changed;
    std::deque<absl::AnyInvocable<void()>> tasks;
    uint64_t added = 0;
    uint64_t done = 0;
    bool is_late = false;
    bool is_stopping = false;
  };

  static void Work(State& state) {
    std::unique_lock lock(state.mutex);
    while (true) {
      state.changed.wait(lock, [&state] { return !state.tasks.empty() || state.is_stopping; });
      if (state.tasks.empty()) return;
      absl::AnyInvocable<void()> task = std::move(state.tasks.front());
      state.tasks.pop_front();
      lock.unlock();
      std::exchange(task, nullptr)();
      lock.lock();
      if (++state.done == state.added) state.is_late = false;
      state.changed.notify_all();
    }
  }

  const std::shared_ptr<State> state_ = std::make_shared<State>();
  std::thread thread_;
};

}  // namespace warren::base
