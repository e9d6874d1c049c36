#include "base/threads/awaited.h"

#include <memory>
#include <thread>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::base::awaited_test {
namespace {

TEST(AwaitedTest, ReturnsTheResultOfAnotherThread) {
  std::thread other;
  const auto result = Await<std::unique_ptr<int>>(
      [&](auto done) { other = std::thread([done] { done(std::make_unique<int>(7)); }); });
  other.join();
  EXPECT_EQ(*result, 7);
}

TEST(AwaitedTest, FirstResultArrivesAfterATimeout) {
  Awaited<int> awaited;
  EXPECT_EQ(awaited.WaitFor(absl::Milliseconds(1)), std::nullopt);
  awaited.Callback()(1);
  awaited.Callback()(2);
  EXPECT_EQ(awaited.WaitFor(absl::ZeroDuration()), 1);
}

TEST(AwaitedTest, CallbackOutlivesTheWaiterAndFreesItsResult) {
  const auto result = std::make_shared<int>();
  {
    const auto done = Awaited<std::shared_ptr<int>>().Callback();
    done(result);
    EXPECT_EQ(result.use_count(), 2);
  }
  EXPECT_EQ(result.use_count(), 1);
}

}  // namespace
}  // namespace warren::base::awaited_test
