#include "replication/session/session_timing.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::session_timing_test {
namespace {

constexpr base::MonotonicTime kZero;

TEST(AttachAttemptsTest, OnlyUnansweredAttemptsLengthenTheTimeout) {
  const SessionConfig config;
  AttachAttempts attempts;
  for (int i = 0; i < 100; ++i) attempts.OnAttempt(config, kZero);
  EXPECT_EQ(attempts.NextDelay(config), config.retry_max);
  EXPECT_EQ(attempts.deadline(), kZero + config.attach_timeout);
  attempts.OnTimeout();
  attempts.Hurry();
  attempts.OnAttempt(config, kZero);
  EXPECT_EQ(attempts.NextDelay(config), config.retry_min);
  EXPECT_EQ(attempts.deadline(), kZero + 2 * config.attach_timeout);
}

TEST(AnswerWatchTest, SilencesAndLargeCommandsGiveTheLeaderMoreTime) {
  const SessionConfig config;
  AnswerWatch watch;
  watch.Start(config, 0, kZero);
  EXPECT_FALSE(watch.CountSilence(kZero));
  EXPECT_TRUE(watch.CountSilence(kZero + config.answer_timeout));
  watch.Start(config, 32 << 20, kZero);
  EXPECT_EQ(watch.deadline(), kZero + 6 * config.answer_timeout);
  watch.OnCommandExecuted();
  watch.Start(config, 0, kZero);
  EXPECT_EQ(watch.deadline(), kZero + config.answer_timeout);
}

}  // namespace
}  // namespace warren::replication::session_timing_test
