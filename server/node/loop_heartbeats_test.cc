#include "server/node/loop_heartbeats.h"

#include "gtest/gtest.h"

namespace warren::server {
namespace {

base::MonotonicTime At(int seconds) { return base::MonotonicTime(absl::Seconds(seconds)); }

TEST(LoopHeartbeatsTest, ASilentLoopIsFoundWhileTheNodeServes) {
  LoopHeartbeats heartbeats;
  heartbeats.Beat("early", At(0));
  heartbeats.Begin();
  heartbeats.Beat("a", At(1000));
  heartbeats.Beat("b", At(1000));
  heartbeats.Beat("a", At(1009));
  EXPECT_EQ(heartbeats.FindSilent(LoopHeartbeats::kStuckAfter, At(1010)), "");
  EXPECT_EQ(heartbeats.FindSilent(LoopHeartbeats::kStuckAfter, At(1011)),
            "b has made no progress for 11 s");
  EXPECT_EQ(heartbeats.LongestSilence(At(1011)), absl::Seconds(11));
  EXPECT_EQ(heartbeats.FindSilent(LoopHeartbeats::kDeadAfter, At(1120)), "");
  heartbeats.End();
  heartbeats.Beat("late", At(1200));
  EXPECT_EQ(heartbeats.LongestSilence(At(9000)), absl::ZeroDuration());
}

}  // namespace
}  // namespace warren::server
