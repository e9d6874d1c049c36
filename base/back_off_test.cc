#include "base/back_off.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::base::back_off_test {
namespace {

TEST(BackOffTest, DoublesUpToItsLimitAndBeginsAgain) {
  BackOff pauses(absl::Seconds(1), absl::Seconds(5));
  EXPECT_FALSE(pauses.has_grown());
  for (const int seconds : {1, 2, 4, 5, 5}) EXPECT_EQ(pauses.Next(), absl::Seconds(seconds));
  EXPECT_TRUE(pauses.has_grown());
  pauses.Reset();
  EXPECT_EQ(pauses.Next(), absl::Seconds(1));
}

TEST(BackOffTest, ManyAttemptsNeitherOverflowNorTakeLong) {
  EXPECT_EQ(Doubled(3, 0, 100), 3);
  EXPECT_EQ(Doubled(3, 2, 100), 12);
  EXPECT_EQ(Doubled(3, UINT64_MAX, 100), 100);
  EXPECT_EQ(Doubled(0, UINT64_MAX, 100), 0);
  EXPECT_EQ(Doubled(300, 0, 100), 100);
}

}  // namespace
}  // namespace warren::base::back_off_test
