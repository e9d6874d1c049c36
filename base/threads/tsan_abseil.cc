// Makes Abseil's mutexes visible to ThreadSanitizer. Only used in its build.
//
// The packaged Abseil is not instrumented, so ThreadSanitizer would report a race for all data that
// its mutexes protect. The functions below replace those of Abseil and annotate the ordering. Only
// functions that Warren uses are here; a missing one causes false reports of races.
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>

#include <cstring>

#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"

#include "base/check.h"

namespace {

// Returns the library's function with the same name. Works for every version of Abseil's namespace.
template <typename Function>
Function Next(Function ours) {
  void* address = nullptr;
  std::memcpy(&address, &ours, sizeof(address));
  Dl_info found;
  WARREN_CHECK_MSG(dladdr(address, &found) != 0 && found.dli_sname != nullptr,
                   "the function that replaces Abseil's is exported");
  void* const next = dlsym(RTLD_NEXT, found.dli_sname);
  WARREN_CHECK_MSG(next != nullptr && next != address, "Abseil is linked dynamically");
  std::memcpy(&ours, &next, sizeof(next));
  return ours;
}

}  // namespace

// Abseil's deadlock detection uses a lock that ThreadSanitizer cannot see.
extern "C" const char* __tsan_default_suppressions();
extern "C" const char* __tsan_default_suppressions() {
  return "race:synchronization_internal::GraphCycles\n";
}

void absl::Mutex::Lock() {
  static const auto next = Next(&Mutex::Lock);
  (this->*next)();
  __tsan_acquire(this);
}

void absl::Mutex::Unlock() {
  static const auto next = Next(&Mutex::Unlock);
  __tsan_release(this);
  (this->*next)();
}

// Any thread that has the mutex may evaluate the condition.
void absl::Mutex::Await(const Condition& condition) {
  static const auto next = Next(&Mutex::Await);
  const auto annotated = [this, &condition] {
    __tsan_acquire(this);
    const bool holds = condition.Eval();
    __tsan_release(this);
    return holds;
  };
  __tsan_release(this);
  (this->*next)(Condition(&annotated));
  __tsan_acquire(this);
}

void absl::CondVar::Wait(Mutex* mutex) {
  static const auto next = Next(&CondVar::Wait);
  __tsan_release(mutex);
  (this->*next)(mutex);
  __tsan_acquire(mutex);
}

bool absl::CondVar::WaitWithTimeout(Mutex* mutex, Duration timeout) {
  static const auto next = Next(&CondVar::WaitWithTimeout);
  __tsan_release(mutex);
  const bool timed_out = (this->*next)(mutex, timeout);
  __tsan_acquire(mutex);
  return timed_out;
}

void absl::Notification::Notify() {
  static const auto next = Next(&Notification::Notify);
  __tsan_release(this);
  (this->*next)();
}

void absl::Notification::WaitForNotification() const {
  static const auto next = Next(&Notification::WaitForNotification);
  (this->*next)();
  __tsan_acquire(const_cast<Notification*>(this));
}

bool absl::Notification::WaitForNotificationWithTimeout(Duration timeout) const {
  static const auto next = Next(&Notification::WaitForNotificationWithTimeout);
  const bool notified = (this->*next)(timeout);
  __tsan_acquire(const_cast<Notification*>(this));
  return notified;
}

// The last owner of a status frees it, after all other owners have read it.
void absl::Status::UnrefNonInlined(uintptr_t rep) {
  static const auto next = Next(&Status::UnrefNonInlined);
  auto* const shared = reinterpret_cast<void*>(rep);
  __tsan_release(shared);
  __tsan_acquire(shared);
  next(rep);
}
