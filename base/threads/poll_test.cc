#include "base/threads/poll.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::base::poll_test {
namespace {

TEST(PollTest, AsksUntilTheConditionHoldsAndAtLeastOnce) {
  int calls = 0;
  EXPECT_TRUE(PollUntil({.every = absl::ZeroDuration()}, [&] { return ++calls == 3; }));
  EXPECT_FALSE(PollUntil({.within = absl::ZeroDuration()}, [&] { return ++calls == 0; }));
  EXPECT_EQ(calls, 4);
}

}  // namespace
}  // namespace warren::base::poll_test
