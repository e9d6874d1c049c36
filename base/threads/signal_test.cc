#include "base/threads/signal.h"

#include "gtest/gtest.h"

namespace warren::base {
namespace {

TEST(SignalTest, ListenersAreCalledUntilTheirSubscriptionEnds) {
  Signal signal;
  int first = 0;
  int second = 0;
  Signal::Subscription ended = signal.Subscribe([&first] { ++first; });
  const Signal::Subscription kept = signal.Subscribe([&second] { ++second; });
  signal.Emit();
  ended.reset();
  signal.Emit();
  EXPECT_EQ(first, 1);
  EXPECT_EQ(second, 2);
}

}  // namespace
}  // namespace warren::base
