#include "broker/standby/returns/leader_wait.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

TEST(LeaderWaitTest, DoublesOnceForAllQuestionsOfAnAttemptUpToItsMaximum) {
  LeaderWait leader_wait;
  for (const int seconds : {10, 20, 40, 80, 160, 320, 600, 600}) {
    const absl::Duration used = leader_wait.limit();
    EXPECT_EQ(used, absl::Seconds(seconds));
    for (int question = 0; question < 1000; ++question) leader_wait.OnTimeout(used);
  }
}

}  // namespace
}  // namespace warren::broker
