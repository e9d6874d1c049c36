// Settings and signals of the process.
#pragma once

#include <csignal>
#include <cstdint>
#include <ctime>
#include <functional>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/time/time.h"

#include "base/threads/notification.h"

namespace warren::server {

// Configures malloc to keep a few MiB of free memory, which saves system calls, and to share free
// memory between threads.
void TuneAllocator();
// Configures gRPC and Abseil: a message wakes the thread that waits for it directly, and mutexes do
// not check for deadlocks. Call before the first thread is started.
void TuneLibraries();
// In a container, the server may be process 1, which inherits orphaned processes. Lets the kernel
// remove them when they end. Has no effect in other processes.
void ReapOrphans();
// Switches a root process to `user`. First creates `directory`, if one is given, and makes that
// user its owner if it is empty. Follows no symbolic links in that path. Has no effect in processes
// of other users, or if `user` is empty. Returns NOT_FOUND if there is no such user.
// Call before the first thread is started.
absl::Status ContinueAs(const std::string& user, const std::string& directory);
// Starts the program again in this process, with the same arguments and new memory. Until then, the
// kernel hides a process that has changed its user. Returns only after an error.
absl::Status ExecuteAgain();
// Sets the name that ps, pgrep and warrenctl see. After ExecuteAgain(), it would be "exe".
void NameProcess(const char* name);
// Raises the limit on file descriptors to the maximum.
void RaiseDescriptorLimit();

// After a burst of traffic, malloc keeps the freed buffers, often 50 MiB. This class returns them
// to the operating system. That blocks allocations for a moment, so it does nothing unless the
// process has grown, and a busy process must have grown much more.
class FreeMemoryReleaser {
 public:
  static constexpr absl::Duration kInterval = absl::Milliseconds(500);

  explicit FreeMemoryReleaser(uint64_t (*resident_bytes)())
      : resident_bytes_(resident_bytes), resident_min_(resident_bytes()) {}
  void Check();  // Call at each kInterval.

 private:
  uint64_t (*const resident_bytes_)();
  uint64_t resident_min_;  // Since the last release.
  std::clock_t cpu_time_ = 0;
};

// Waits for signals instead of handling them. Call Block() before the first thread is started.
class Signals {
 public:
  Signals();
  void Block() const;
  // Returns SIGTERM, SIGINT or SIGHUP, or 0 after `at_most` or after Wake().
  int Wait(absl::Duration at_most) const;
  // Ends the current or the next Wait(). Thread safety: any thread.
  static void Wake();

 private:
  sigset_t set_ = {};
};

// While this object exists, SIGTERM and SIGINT end the process with status 0 although they are
// blocked. Use it for work that does not check for signals and is safe to abort, such as startup.
// SIGHUP remains pending. Has its own thread, which calls `before` before the process ends.
class EndAtSignal {
 public:
  explicit EndAtSignal(std::function<void()> before);

 private:
  std::jthread thread_;
};

// Ends the process with status 1 if the object still exists after `timeout`. For operations that
// may hang. Has its own thread, which calls `before` before the process ends.
class EndAfter {
 public:
  EndAfter(absl::Duration timeout, std::function<void()> before);
  ~EndAfter();
  EndAfter(const EndAfter&) = delete;
  EndAfter& operator=(const EndAfter&) = delete;

 private:
  base::Notification over_;
  std::thread thread_;
};

}  // namespace warren::server
