#include "base/threads/timed_wait.h"

#include <dlfcn.h>
#include <pthread.h>
#include <time.h>

#include <atomic>
#include <thread>

#include "gtest/gtest.h"

#include "base/threads/mailbox.h"
#include "base/threads/notification.h"

namespace {

std::atomic<clockid_t> last_clock = CLOCK_REALTIME;  // The clock of the last wait with a timeout.

}  // namespace

#if defined(__has_feature)
#define WARREN_WATCHES_WAITS !__has_feature(thread_sanitizer)
#else
#define WARREN_WATCHES_WAITS 1
#endif

// Not replaced under ThreadSanitizer, which must intercept the function itself.
#if WARREN_WATCHES_WAITS
// Replaces the C library's function for waits by the monotonic clock. Other waits use
// pthread_cond_timedwait(), or a system call as in Abseil.
extern "C" int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                                      clockid_t clock, const timespec* until) {
  static const auto next = reinterpret_cast<decltype(&pthread_cond_clockwait)>(
      dlsym(RTLD_NEXT, "pthread_cond_clockwait"));
  last_clock = clock;
  return next(condition, mutex, clock, until);
}
#endif

namespace warren::base::timed_wait_test {
namespace {

class TimedWaitTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!WARREN_WATCHES_WAITS) GTEST_SKIP() << "this build cannot observe which clock a wait uses";
    last_clock = CLOCK_REALTIME;
  }
};

TEST_F(TimedWaitTest, NotificationsWaitByTheMonotonicClock) {
  Notification never;
  EXPECT_FALSE(never.WaitFor(absl::Milliseconds(1)));
  EXPECT_EQ(last_clock, CLOCK_MONOTONIC);
}

TEST_F(TimedWaitTest, MailboxesWaitByTheMonotonicClock) {
  Mailbox<int> empty(1);
  empty.Wait(absl::Milliseconds(1));
  EXPECT_EQ(last_clock, CLOCK_MONOTONIC);
}

TEST(NotificationTest, WaitsForAnotherThreadHoweverLongThatTakes) {
  Notification done;
  std::thread other([&done] { done.Notify(); });
  EXPECT_TRUE(done.WaitFor(absl::InfiniteDuration()));
  other.join();
  EXPECT_TRUE(done.WaitFor(absl::ZeroDuration()));
}

}  // namespace
}  // namespace warren::base::timed_wait_test
