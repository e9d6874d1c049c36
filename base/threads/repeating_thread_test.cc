#include "base/threads/repeating_thread.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/threads/awaited.h"

namespace warren::base::repeating_thread_test {
namespace {

TEST(RepeatingThreadTest, RepeatsAndEndsDuringAPause) {
  int runs = 0;
  Awaited<> third_run;
  {
    const RepeatingThread thread("test", absl::Milliseconds(1), [&] {
      if (++runs < 3) return absl::ZeroDuration();
      third_run.Callback()();
      return absl::InfiniteDuration();
    });
    third_run.Wait();
  }
  EXPECT_EQ(runs, 3);
}

}  // namespace
}  // namespace warren::base::repeating_thread_test
