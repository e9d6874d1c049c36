#include "broker/limits/login_throttle.h"

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

class LoginThrottleTest : public ::testing::Test {
 protected:
  void Fail(int times, const std::string& user = "ann") {
    for (int i = 0; i < times; ++i) throttle_.OnFailure("10.0.0.1", user, now_);
  }
  absl::Duration Delay() const { return throttle_.DelayOf("10.0.0.1", "ann", now_); }

  LoginThrottle throttle_;
  base::MonotonicTime now_ = base::MonotonicTime() + absl::Hours(1);
};

TEST_F(LoginThrottleTest, TheDelayBeginsAfterManyFailuresAndHasALimit) {
  Fail(30);
  EXPECT_EQ(Delay(), absl::ZeroDuration());
  Fail(10);
  EXPECT_EQ(Delay(), absl::Milliseconds(200));
  Fail(10'000);
  EXPECT_EQ(Delay(), LoginThrottle::kDelayMax);
  now_ = now_ + absl::Seconds(20);
  EXPECT_EQ(Delay(), absl::ZeroDuration());
}

TEST_F(LoginThrottleTest, SpellingsOfANameShareTheDelay) {
  for (const char* const spelling : {"Ann", "ANN", " ann", "ann  "}) Fail(10, spelling);
  EXPECT_EQ(Delay(), absl::Milliseconds(200));
}

TEST_F(LoginThrottleTest, OtherAddressesAndUsersDoNotWait) {
  Fail(200);
  int delayed = 0;  // A few hashes may collide.
  for (int i = 2; i < 102; ++i) {
    delayed += throttle_.DelayOf(absl::StrCat("10.0.0.", i), "ann", now_) > absl::ZeroDuration();
    delayed += throttle_.DelayOf("10.0.0.1", absl::StrCat(i), now_) > absl::ZeroDuration();
  }
  EXPECT_LT(delayed, 10);
}

TEST_F(LoginThrottleTest, GuessesForManyUsersDelayTheWholeAddress) {
  for (int i = 0; i < 400; ++i) Fail(1, absl::StrCat(i));
  EXPECT_EQ(Delay(), absl::Milliseconds(200));
}

}  // namespace
}  // namespace warren::broker
