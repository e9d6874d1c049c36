#include "base/growing_timeout.h"

#include <chrono>

#include "gtest/gtest.h"

namespace warren::base {
namespace {

using namespace std::chrono_literals;

TEST(GrowingTimeoutTest, DoublesAfterEachTimeoutUpToItsMaximum) {
  GrowingTimeout timeout(500ms, 3s);
  EXPECT_EQ(timeout.limit(), 500ms);
  for (const auto expected : {1000ms, 2000ms, 3000ms, 3000ms}) {
    timeout.OnTimeout();
    EXPECT_EQ(timeout.limit(), expected);
  }
}

TEST(GrowingTimeoutTest, AnOperationThatStaysSlowTimesOutOnlyAtFirst) {
  GrowingTimeout timeout(500ms);
  int timeouts = 0;
  for (int attempt = 0; attempt < 1000; ++attempt) {
    const auto needs = attempt % 2 == 0 ? 50s : 25s;
    if (needs > timeout.limit()) {
      timeout.OnTimeout();
      ++timeouts;
    } else {
      timeout.OnSuccess(needs);
    }
  }
  EXPECT_EQ(timeouts, 7);  // From 500 ms to 64 s.
}

TEST(GrowingTimeoutTest, FastSuccessesBringTheLimitBackStepByStep) {
  GrowingTimeout timeout(500ms);
  for (int i = 0; i < 4; ++i) timeout.OnTimeout();
  timeout.OnSuccess(1ms);
  EXPECT_EQ(timeout.limit(), 6s);
  for (int i = 0; i < 10; ++i) timeout.OnSuccess(1ms);
  EXPECT_EQ(timeout.limit(), 500ms);
}

TEST(GrowingTimeoutTest, ASlowSuccessRaisesTheLimit) {
  GrowingTimeout timeout(500ms, 10s);
  timeout.OnSuccess(400ms);
  EXPECT_EQ(timeout.limit(), 1200ms);
  timeout.OnSuccess(GrowingTimeout::Duration::max());
  EXPECT_EQ(timeout.limit(), 10s);
}

TEST(GrowingTimeoutTest, ResetReturnsToTheInitialLimit) {
  GrowingTimeout timeout(500ms);
  timeout.OnTimeout();
  timeout.Reset();
  EXPECT_EQ(timeout.limit(), 500ms);
}

}  // namespace
}  // namespace warren::base
