// RepeatingThread: runs a task again and again.
#pragma once

#include <string>
#include <thread>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "base/threads/notification.h"
#include "base/threads/thread_name.h"

namespace warren::base {

// For a task that may block: on a shard, a disk or a name server. Such tasks do not share a thread,
// because one would delay the others. A task that never blocks belongs on a timer of its shard.
//
// Declare it after the members that the task uses.
//
// Thread safety: the owner's thread.
class RepeatingThread {
 public:
  // Runs the task after `first`. The task returns the pause before its next run.
  RepeatingThread(std::string name, absl::Duration first, absl::AnyInvocable<absl::Duration()> task)
      : thread_([this, name = std::move(name), pause = first, task = std::move(task)]() mutable {
          NameThisThread(name);
          if (pause <= absl::ZeroDuration()) pause = task();  // Even if the owner ends at once.
          while (!stopped_.WaitFor(pause)) pause = task();
        }) {}
  // Waits for a run that has begun, but not for the end of a pause.
  ~RepeatingThread() {
    stopped_.Notify();
    thread_.join();
  }
  RepeatingThread(const RepeatingThread&) = delete;
  RepeatingThread& operator=(const RepeatingThread&) = delete;

 private:
  Notification stopped_;
  std::thread thread_;
};

}  // namespace warren::base
