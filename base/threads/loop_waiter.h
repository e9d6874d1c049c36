// LoopWaiter: how the thread of an event loop waits.
#pragma once

#include "absl/time/time.h"

namespace warren::base {

// An event loop without work waits here. The code that embeds the loop provides the implementation,
// so that the thread can also wait for sockets, for example, and handle them:
//
//   loop: take posted tasks -> run them -> BeforeWait() -> Wait(until next deadline) -> repeat
//
// Thread safety: Wake() may be called on any thread; the other functions only on the loop's thread.
class LoopWaiter {
 public:
  virtual ~LoopWaiter() = default;
  // Called before the loop calculates how long it may wait. May add work to the loop.
  virtual void BeforeWait() {}
  // Waits until Wake() is called, was called since the previous Wait() began, or `at_most` has
  // passed. May return earlier. Handles ready events on the calling thread, even if `at_most` is
  // zero.
  virtual void Wait(absl::Duration at_most) = 0;
  virtual void Wake() = 0;
};

}  // namespace warren::base
