#include "replication/host/threads/shared_rounds.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::shared_rounds_test {
namespace {

class SharedRoundsTest : public ::testing::Test {
 protected:
  static constexpr absl::Duration kInterval = absl::Milliseconds(2);

  // Entries arrive at a fixed pace. Returns the part that waits.
  double Arrive(absl::Duration pause, int entries, size_t members = 3) {
    int waiting = 0;
    for (int i = 0; i < entries; ++i) {
      now_ = now_ + pause;
      waiting += rounds_.Join(members, now_).has_value() ? 1 : 0;
    }
    return static_cast<double>(waiting) / entries;
  }

  base::MonotonicTime now_ = base::MonotonicTime() + absl::Hours(1);
  SharedRounds rounds_{kInterval};
};

TEST_F(SharedRoundsTest, NodeWithFewRoundsSendsAtOnce) {
  EXPECT_EQ(Arrive(absl::Milliseconds(7), 1000), 0);
  EXPECT_EQ(Arrive(absl::Milliseconds(3), 1000, /*members=*/1), 0);
}

TEST_F(SharedRoundsTest, BusyNodeWaitsForTheNextMultipleOfTheInterval) {
  Arrive(absl::Milliseconds(1), 600);
  const base::MonotonicTime later = now_ + absl::Microseconds(1);
  EXPECT_EQ(rounds_.Join(1, later), now_ + kInterval);
  EXPECT_EQ(rounds_.Join(3, later), now_ + 3 * kInterval);
  EXPECT_EQ(Arrive(absl::Milliseconds(1), 10'000), 1);
}

TEST_F(SharedRoundsTest, FirstEntryAfterAQuietTimeDoesNotWait) {
  Arrive(absl::Milliseconds(1), 400);
  EXPECT_EQ(Arrive(absl::Milliseconds(200), 1), 0);
}

TEST_F(SharedRoundsTest, LoneClientThatWaitsForEachEntryLosesLittleTime) {
  constexpr int kEntries = 50'000;
  constexpr absl::Duration kRound = absl::Milliseconds(1);
  const base::MonotonicTime begin = now_;
  for (int i = 0; i < kEntries; ++i) now_ = rounds_.Join(3, now_).value_or(now_) + kRound;
  EXPECT_LT(now_ - begin, 1.02 * kEntries * kRound);
}

TEST_F(SharedRoundsTest, NothingWaitsWithoutAnInterval) {
  SharedRounds rounds(absl::ZeroDuration());
  rounds.OnFrameSent(now_);
  EXPECT_FALSE(rounds.ExpectsFrame(now_));
  EXPECT_FALSE(rounds.Join(3, now_).has_value());
}

}  // namespace
}  // namespace warren::replication::shared_rounds_test
