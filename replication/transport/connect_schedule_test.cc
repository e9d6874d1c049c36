#include "replication/transport/connect_schedule.h"

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

class ConnectScheduleTest : public ::testing::Test {
 protected:
  using Break = ConnectSchedule::Break;
  using Host = ConnectSchedule::Host;

  void OpenFast() { schedule_.OnOpened(absl::Microseconds(100), absl::Milliseconds(2)); }

  const TransportConfig config_ = {};
  ConnectSchedule schedule_{config_, base::Rng(1)};
};

TEST_F(ConnectScheduleTest, AttemptLimitDoublesAfterEachTimeout) {
  const absl::Duration first = schedule_.attempt_limit();
  schedule_.OnAttemptTimeout();
  schedule_.OnAttemptTimeout();
  EXPECT_EQ(schedule_.attempt_limit(), 4 * first);
  EXPECT_EQ(schedule_.dial_limit(), config_.connect_timeout);
  for (int i = 0; i < 100; ++i) schedule_.OnAttemptTimeout();
  EXPECT_EQ(schedule_.attempt_limit(), config_.connect_timeout_max);
}

TEST_F(ConnectScheduleTest, AbsentHostIsTriedOftenHoweverLongItIsAway) {
  for (int i = 0; i < 1000; ++i) {
    EXPECT_LE(schedule_.OnDialTimeout(Host::kSilent), config_.reconnect_delay_max);
    EXPECT_LE(schedule_.OnFailure(absl::Milliseconds(2)), config_.reconnect_delay_max);
  }
  EXPECT_EQ(schedule_.dial_limit(), config_.connect_timeout);
}

TEST_F(ConnectScheduleTest, DistantHostGetsLongerLimits) {
  const absl::Duration first = schedule_.attempt_limit();
  schedule_.OnDialTimeout(Host::kAnswersLate);
  EXPECT_EQ(schedule_.dial_limit(), 2 * config_.connect_timeout);
  EXPECT_EQ(schedule_.attempt_limit(), 2 * first);
  EXPECT_GT(schedule_.silence_limit(), schedule_.dial_limit());
}

TEST_F(ConnectScheduleTest, LimitsFollowTheMeasuredRoundTrip) {
  schedule_.OnOpened(absl::Seconds(1), absl::Seconds(6));
  EXPECT_EQ(schedule_.dial_limit(), absl::Seconds(3));
  EXPECT_EQ(schedule_.silence_limit(), absl::Seconds(6));
  EXPECT_EQ(schedule_.attempt_limit(), absl::Seconds(18));
  OpenFast();
  EXPECT_EQ(schedule_.dial_limit(), config_.connect_timeout);
  EXPECT_EQ(schedule_.silence_limit(), config_.keepalive_timeout);
}

TEST_F(ConnectScheduleTest, SlowFailuresAreRepeatedLessOften) {
  EXPECT_EQ(schedule_.OnFailure(absl::Milliseconds(300)), absl::Milliseconds(1200));
  EXPECT_EQ(schedule_.OnFailure(absl::Minutes(1)), absl::Seconds(5));
}

TEST_F(ConnectScheduleTest, OnlyAStreamThatLastedIsOpenedAgainImmediately) {
  OpenFast();
  EXPECT_EQ(schedule_.OnBroken(absl::Seconds(1), Break::kOther), absl::ZeroDuration());
  OpenFast();
  EXPECT_GT(schedule_.OnBroken(absl::Milliseconds(1), Break::kOther), absl::ZeroDuration());
}

TEST_F(ConnectScheduleTest, SilenceLimitGrowsOnlyIfTheHostWasThere) {
  schedule_.OnBroken(absl::Seconds(2), Break::kSilence);
  schedule_.OnDialTimeout(Host::kSilent);
  OpenFast();
  EXPECT_EQ(schedule_.silence_limit(), config_.keepalive_timeout);
  schedule_.OnBroken(absl::Seconds(2), Break::kSilence);
  OpenFast();
  EXPECT_EQ(schedule_.silence_limit(), 2 * config_.keepalive_timeout);
  schedule_.OnBroken(absl::Hours(1), Break::kOther);
  EXPECT_LT(schedule_.silence_limit(), 2 * config_.keepalive_timeout);
}

}  // namespace
}  // namespace warren::replication
