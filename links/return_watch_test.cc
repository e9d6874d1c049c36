#include "links/return_watch.h"

#include "gtest/gtest.h"

namespace warren::links {
namespace {

class ReturnWatchTest : public ::testing::Test {
 protected:
  static base::MonotonicTime At(int second) {
    return base::MonotonicTime() + absl::Seconds(second);
  }
  void HandOverUntil(int second) {
    watch_.OnSharedDelivery(At(0));
    watch_.OnEarlierRunEnded(At(second), 0);
  }

  ReturnWatch watch_;
};

TEST_F(ReturnWatchTest, APromptHandoverDoesNotWait) {
  HandOverUntil(2);
  EXPECT_FALSE(watch_.is_collecting());
}

TEST_F(ReturnWatchTest, WaitsUntilNothingReturnsForASecond) {
  HandOverUntil(10);
  watch_.OnReturned(At(11));
  watch_.Look(At(11), {});
  EXPECT_TRUE(watch_.is_collecting());
  watch_.Look(At(12), {});
  EXPECT_FALSE(watch_.is_collecting());
}

TEST_F(ReturnWatchTest, RenewsAFullConsumerOnce) {
  HandOverUntil(10);
  EXPECT_TRUE(watch_.Look(At(11), {.needs_credit = true}));
  EXPECT_FALSE(watch_.Look(At(12), {.is_changing = true}));
  EXPECT_FALSE(watch_.Look(At(13), {.held_bytes = 5 << 20, .needs_credit = true}));
  EXPECT_TRUE(watch_.is_collecting());
  EXPECT_FALSE(watch_.Look(At(14), {.held_bytes = 5 << 20, .needs_credit = true}));
  EXPECT_FALSE(watch_.is_collecting());
}

TEST_F(ReturnWatchTest, ASourceThatNeverAnswersDoesNotStopTheLink) {
  HandOverUntil(10);
  for (int second = 11; second <= 14; ++second) watch_.Look(At(second), {.is_changing = true});
  EXPECT_FALSE(watch_.is_collecting());
}

}  // namespace
}  // namespace warren::links
