// BackgroundCalls: makes calls that may block for a long time, each on its own thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include "absl/time/time.h"

namespace warren::server {

// A DNS lookup cannot be cancelled, so the destructor does not wait for running calls. Their
// results are discarded.
//
// Thread safety: Wake() and IsAnyRunning() on any thread; the other functions on the owner's.
class BackgroundCalls {
 public:
  using Handler = std::function<void()>;

  // `call` must own all data that it uses. It returns the handler of its result, which runs on the
  // owner's thread and may use the owner.
  void Start(std::function<Handler()> call);
  // Waits until a call has ended or Wake() was called, but at most for `timeout`. Returns the
  // handlers of the calls that have ended.
  std::deque<Handler> Await(absl::Duration timeout);
  void Wake();

  // Returns whether a call of any instance is running. Static objects must not be destroyed then.
  static bool IsAnyRunning();

 private:
  struct Results {
    void Add(Handler handler);

    std::mutex mutex;
    std::condition_variable added;
    std::deque<Handler> handlers;  // Guarded by mutex.
  };
  const std::shared_ptr<Results> results_ = std::make_shared<Results>();
};

}  // namespace warren::server
