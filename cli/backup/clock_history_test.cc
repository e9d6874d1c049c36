#include "cli/backup/clock_history.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::backup {
namespace {

constexpr int64_t kHourUs = 3'600'000'000;

raft::LogTime AtHour(int64_t hour) { return raft::LogTime(static_cast<uint64_t>(hour * kHourUs)); }

TEST(ClockHistoryTest, AStepForwardKeepsTheEarlierTimes) {
  ClockHistory written;
  EXPECT_TRUE(written.Note(AtHour(20), 8 * kHourUs));
  EXPECT_FALSE(written.Note(AtHour(21), 8 * kHourUs + 1000));
  std::string bytes;
  written.AppendTo(&bytes);
  base::Reader in(bytes);
  const ClockHistory history = ClockHistory::Read(in);
  EXPECT_EQ(history.Logged(AtHour(17)), AtHour(17));
  EXPECT_EQ(history.Shown(AtHour(17)), AtHour(17));
  EXPECT_EQ(history.Logged(AtHour(25)), AtHour(20) - 1);
  EXPECT_EQ(history.Logged(AtHour(29)), AtHour(21));
  EXPECT_EQ(history.Shown(AtHour(21)), AtHour(29));
}

TEST(ClockHistoryTest, AStepBackMovesTheEarlierTimesUntilItIsUndone) {
  ClockHistory history;
  history.Note(AtHour(20), -2 * kHourUs);
  EXPECT_EQ(history.Shown(AtHour(19)), AtHour(17));
  EXPECT_EQ(history.Logged(AtHour(17)), AtHour(19));
  EXPECT_EQ(history.MovedBackUs(AtHour(19)), 2 * kHourUs);
  EXPECT_EQ(history.MovedBackUs(AtHour(21)), 0);
  history.Note(AtHour(22), 0);
  for (const int hour : {19, 21, 23}) EXPECT_EQ(history.Shown(AtHour(hour)), AtHour(hour));
}

}  // namespace
}  // namespace warren::backup
