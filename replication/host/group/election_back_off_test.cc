#include "replication/host/group/election_back_off.h"

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

class ElectionBackOffTest : public ::testing::Test {
 protected:
  void TimeOutAndStand(int times) {
    for (int i = 0; i < times; ++i) {
      back_off_.OnTimeout();
      back_off_.OnCandidacy(now_);
    }
  }

  base::MonotonicTime now_{absl::Hours(1)};
  ElectionBackOff back_off_;
};

TEST_F(ElectionBackOffTest, EachTermAfterTheFirstDoublesTheTimeout) {
  TimeOutAndStand(1);
  EXPECT_EQ(back_off_.Factor(now_), 1u);
  TimeOutAndStand(3);
  EXPECT_EQ(back_off_.Factor(now_), 8u);
}

TEST_F(ElectionBackOffTest, QuietTimeShortensTheTimeoutAgain) {
  TimeOutAndStand(4);
  EXPECT_EQ(back_off_.Factor(now_ + ElectionBackOff::kHalvedAfter), 4u);
  EXPECT_EQ(back_off_.Factor(now_ + absl::Hours(1)), 1u);
}

TEST_F(ElectionBackOffTest, ElectionsWithoutATimeoutDoNotCount) {
  for (int i = 0; i < 5; ++i) {
    back_off_.OnTimeout();
    back_off_.OnLeaderKnown();
    back_off_.OnCandidacy(now_);
  }
  EXPECT_EQ(back_off_.Factor(now_), 1u);
}

}  // namespace
}  // namespace warren::replication
