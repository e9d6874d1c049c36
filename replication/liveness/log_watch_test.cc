#include "replication/liveness/log_watch.h"

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

class LogWatchTest : public ::testing::Test {
 protected:
  enum class Disk : uint8_t { kWorks, kHangs, kIdles };

  // Takes ten samples a second. Returns the number of probes.
  int Run(Disk disk, int seconds, bool is_in_doubt = false) {
    int probes = 0;
    for (int sample = 0; sample < 10 * seconds; ++sample) {
      now_ = now_ + absl::Milliseconds(100);
      if (disk == Disk::kWorks) ++rounds_;
      watch_.OnSample(now_, rounds_, disk != Disk::kIdles);
      probes += watch_.TakeProbe(is_in_doubt) ? 1 : 0;
    }
    return probes;
  }
  bool IsStalled() const { return watch_.delay_seconds() >= kLogStalledSeconds; }

  base::MonotonicTime now_;
  uint64_t rounds_ = 0;
  LogWatch watch_;
};

TEST_F(LogWatchTest, BusyOrIdleLogHasNoDelay) {
  EXPECT_EQ(Run(Disk::kWorks, 60), 0);
  EXPECT_EQ(Run(Disk::kIdles, 60), 6);
  EXPECT_EQ(Run(Disk::kIdles, 60, /*is_in_doubt=*/true), 60);
  EXPECT_EQ(watch_.delay_seconds(), 0U);
}

TEST_F(LogWatchTest, StallOutlastsTheWait) {
  Run(Disk::kHangs, 4);
  EXPECT_FALSE(IsStalled());
  Run(Disk::kHangs, 2);
  EXPECT_TRUE(IsStalled());
  Run(Disk::kWorks, 4);
  EXPECT_EQ(watch_.wait_seconds(), 0U);
  EXPECT_TRUE(IsStalled());
  Run(Disk::kWorks, 7);
  EXPECT_FALSE(IsStalled());
}

TEST_F(LogWatchTest, DiskThatHangsAgainAndAgainStaysStalled) {
  for (int time = 0; time < 20; ++time) {
    Run(Disk::kHangs, 6);
    for (int second = 0; second < 14; ++second) {
      Run(Disk::kWorks, 1);
      EXPECT_TRUE(time < 3 || IsStalled()) << time;
    }
  }
}

TEST_F(LogWatchTest, SuspendedProcessIsNoStall) {
  Run(Disk::kHangs, 1);
  now_ = now_ + absl::Hours(1);
  Run(Disk::kHangs, 1);
  EXPECT_FALSE(IsStalled());
}

}  // namespace
}  // namespace warren::replication
