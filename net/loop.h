// Loop: the event loop of a shard, with sockets and timers.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/monotonic_time.h"
#include "base/threads/loop_waiter.h"
#include "net/descriptor.h"

namespace warren::net {

class Loop;

// DescriptorListener: receives the events of a descriptor.
class DescriptorListener {
 public:
  virtual ~DescriptorListener() = default;
  // `events`: EPOLLIN and so on. May remove any descriptor from the loop, also its own.
  virtual void OnReady(uint32_t events) = 0;
};

// Identifies a descriptor in the loop. After Remove(), the value is not reused.
using DescriptorSlot = uint64_t;
inline constexpr DescriptorSlot kNoSlot = UINT64_MAX;

// Waits for posted tasks, sockets and timers of a shard's thread.
//
// Sockets are in one level-triggered epoll set, so a busy connection needs only one system call per
// read.
//
// Thread safety: the loop's thread only, except Wake().
class Loop final : public base::LoopWaiter, private DescriptorListener {
 public:
  // Also makes the process ignore SIGPIPE, because OpenSSL writes to sockets that the peer may have
  // closed.
  static absl::StatusOr<std::unique_ptr<Loop>> Make(const base::Clock* clock);
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  void BeforeWait() override { may_wait_ = !before_wait_ || before_wait_(); }
  void Wait(absl::Duration at_most) override;
  // Waits for events and handles them. Only for a thread that runs nothing but this loop.
  void Turn(absl::Duration at_most) {
    BeforeWait();
    Wait(at_most);
  }
  void Wake() override;

  // Sets a function that is called before each wait, for example to flush output. It returns false
  // to continue without waiting. Call before the thread starts.
  void SetBeforeWait(absl::AnyInvocable<bool()> hook) { before_wait_ = std::move(hook); }

  // `listener` and `descriptor` are borrowed until Remove(). Returns kNoSlot on failure.
  DescriptorSlot Add(int descriptor, uint32_t events, DescriptorListener* listener);
  void Change(DescriptorSlot slot, uint32_t events);
  void Remove(DescriptorSlot slot);

  base::MonotonicTime Now() const { return clock_->Now(); }

 private:
  friend class Timer;
  struct Slot {
    int descriptor = -1;
    uint32_t events = 0;
    uint32_t generation = 0;
    DescriptorListener* listener = nullptr;
  };

  Loop(const base::Clock* clock, Descriptor epoll);
  Slot* Find(DescriptorSlot slot);
  void OnReady(uint32_t /*events*/) override {}  // For wake_.
  // Handles ready descriptors; waits for one if there are none.
  void Serve(absl::Duration at_most);
  void FireTimers();

  const base::Clock* const clock_;
  const Descriptor epoll_;
  Descriptor wake_;
  absl::AnyInvocable<bool()> before_wait_;
  bool may_wait_ = true;  // The last result of before_wait_.

  std::vector<Slot> slots_;
  std::vector<uint32_t> free_slots_;

  absl::btree_set<std::pair<base::MonotonicTime, class Timer*>> timers_;

  std::atomic<bool> woken_ = false;
  std::atomic<bool> asleep_ = false;
};

// Timer: calls a function at a given time. Must be destroyed before its loop.
//
// Thread safety: the loop's thread only.
class Timer {
 public:
  Timer(Loop* loop, absl::AnyInvocable<void()> fire) : loop_(loop), fire_(std::move(fire)) {}
  ~Timer() { Cancel(); }
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  void Set(base::MonotonicTime at);
  void Cancel();
  bool is_set() const { return is_set_; }
  base::MonotonicTime at() const { return at_; }

 private:
  friend class Loop;
  Loop* const loop_;
  absl::AnyInvocable<void()> fire_;
  base::MonotonicTime at_;
  bool is_set_ = false;
};

}  // namespace warren::net
