#include "broker/publishing/publish_pace.h"

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

class PublishPaceTest : public ::testing::Test {
 protected:
  void PublishAfter(absl::Duration pause) {
    now_ = now_ + pause;
    pace_.OnPublished([this] { return now_; });
  }
  void Confirm(uint64_t unconfirmed) {
    pace_.OnConfirmed(unconfirmed, [this] { return now_; });
  }

  base::MonotonicTime now_;
  PublishPace pace_;
};

TEST_F(PublishPaceTest, ChannelThatWaitsForEachConfirmIsNeverSteady) {
  for (int i = 0; i < 100; ++i) {
    PublishAfter(absl::Milliseconds(i));
    ASSERT_FALSE(pace_.IsSteady());
    Confirm(0);
  }
}

TEST_F(PublishPaceTest, PauseCountsFromTheConfirm) {
  PublishAfter(absl::Seconds(1));
  EXPECT_FALSE(pace_.HasPaused()) << "a channel may be opened for each message";
  now_ = now_ + absl::Seconds(1);
  Confirm(0);
  PublishAfter(PublishPace::kPauseMin / 2);
  EXPECT_FALSE(pace_.HasPaused());
  Confirm(0);
  PublishAfter(PublishPace::kPauseMin);
  EXPECT_TRUE(pace_.HasPaused());
  PublishAfter(absl::ZeroDuration());
  EXPECT_FALSE(pace_.HasPaused());
}

TEST_F(PublishPaceTest, MessageToSeveralQueuesDoesNotWaitAfterAPause) {
  Confirm(0);
  PublishAfter(absl::Seconds(1));
  pace_.ForgetPause();
  EXPECT_FALSE(pace_.HasPaused());
}

TEST_F(PublishPaceTest, ChannelThatRefillsItsWindowAfterEachConfirmIsNotSteady) {
  for (int burst = 0; burst < 10; ++burst) {
    PublishAfter(absl::Milliseconds(3));
    for (int i = 0; i < 1000; ++i) PublishAfter(absl::Microseconds(10));
    ASSERT_FALSE(pace_.IsSteady());
    Confirm(0);
  }
}

TEST_F(PublishPaceTest, ChannelThatPublishesAgainLaterWithoutAConfirmIsSteady) {
  PublishAfter(absl::Seconds(1));
  PublishAfter(PublishPace::kBurstMax);
  EXPECT_TRUE(pace_.IsSteady());
}

TEST_F(PublishPaceTest, ChannelStopsBeingSteadyWhenItHasWaitedTwice) {
  PublishAfter(absl::Seconds(1));
  PublishAfter(absl::Seconds(1));
  Confirm(0);
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(pace_.IsSteady());
    PublishAfter(absl::Seconds(1));
    Confirm(0);
  }
  EXPECT_FALSE(pace_.IsSteady());
}

TEST_F(PublishPaceTest, ChannelStopsBeingSteadyWhenItOnlyRefillsItsWindow) {
  PublishAfter(absl::Seconds(1));
  PublishAfter(absl::Seconds(1));
  for (int i = 0; i < PublishPace::kConfirms; ++i) {
    ASSERT_TRUE(pace_.IsSteady());
    Confirm(5);
    PublishAfter(absl::Seconds(1));
  }
  EXPECT_FALSE(pace_.IsSteady());
}

}  // namespace
}  // namespace warren::broker
