#include "replication/host/group/fetch_rate_limiter.h"

#include <memory>

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

constexpr absl::Duration kSecond = absl::Seconds(1);

class FetchRateLimiterTest : public ::testing::Test {
 protected:
  static constexpr raft::GroupId kFirst{1};

  FetchRateLimiterTest() { budget_.Wait(kFirst); }

  base::MonotonicTime now_ = base::MonotonicTime() + 1000 * kSecond;
  const std::shared_ptr<FetchBandwidth> bandwidth_ = std::make_shared<FetchBandwidth>();
  FetchRateLimiter budget_{4, 1'000'000, bandwidth_};
};

TEST_F(FetchRateLimiterTest, ParallelRequestsAreLimited) {
  budget_.OnUnderWay(4);
  EXPECT_EQ(budget_.NextTurn(now_), std::nullopt);
  EXPECT_EQ(budget_.NextDeadline(), std::nullopt)
      << "an answer permits the next request, not a certain time";
  budget_.OnUnderWay(-1);
  EXPECT_EQ(budget_.NextTurn(now_), kFirst);
}

TEST_F(FetchRateLimiterTest, GroupsTakeTurns) {
  budget_.Wait(raft::GroupId(2));
  budget_.Wait(kFirst);
  EXPECT_EQ(budget_.NextTurn(now_), kFirst);
  budget_.Wait(kFirst);
  EXPECT_EQ(budget_.NextTurn(now_), raft::GroupId(2));
  EXPECT_EQ(budget_.NextTurn(now_), kFirst);
  EXPECT_EQ(budget_.NextTurn(now_), std::nullopt);
}

TEST_F(FetchRateLimiterTest, ReceivedBytesDelayTheNextRequest) {
  budget_.OnBytes(now_, 1'100'000);
  EXPECT_EQ(budget_.NextTurn(now_), std::nullopt);
  EXPECT_EQ(budget_.NextDeadline(), now_ + kSecond)
      << "a burst of a tenth of a second is permitted";
  EXPECT_EQ(budget_.NextTurn(now_ + kSecond), kFirst);
}

TEST_F(FetchRateLimiterTest, ContinuousAnswersKeepToTheRate) {
  base::MonotonicTime at = now_;
  for (int i = 0; i < 100; ++i) {
    at = std::max(at, budget_.NextDeadline().value());
    budget_.OnBytes(at, 50'000);
  }
  EXPECT_GE(at - now_, absl::Milliseconds(4800));
  EXPECT_LE(at - now_, absl::Milliseconds(5000));
}

TEST_F(FetchRateLimiterTest, ShardsShareOneRate) {
  FetchRateLimiter other(4, 1'000'000, bandwidth_);
  other.OnBytes(now_, 600'000);
  budget_.OnBytes(now_, 500'000);
  EXPECT_EQ(budget_.NextDeadline(), now_ + kSecond);
}

TEST_F(FetchRateLimiterTest, PausesDoNotAccumulateCredit) {
  budget_.OnBytes(now_, 1);
  now_ = now_ + 3600 * kSecond;
  budget_.OnBytes(now_, 1'000'000);
  EXPECT_EQ(budget_.NextDeadline(), now_ + absl::Milliseconds(900));
}

}  // namespace
}  // namespace warren::replication
