#include "replication/host/group/snapshot_schedule.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::snapshot_schedule_test {
namespace {

constexpr uint64_t kMebibyte = 1 << 20;

struct Machine {
  uint64_t LiveBytes() const { return live; }
  bool HasClaims() const { return false; }
  uint64_t live = 0;
};

class SnapshotScheduleTest : public ::testing::Test {
 protected:
  bool IsDue(uint64_t live, Durability durability = Durability::kOnDisk,
             uint64_t applied = 11) const {
    return schedule_.IsDue(config_, {.applied = raft::Index(applied)}, durability, Machine{live});
  }
  void Take(uint64_t live, size_t state_bytes = 100) {
    schedule_.OnTaken({.applied = raft::Index(10)}, live, state_bytes);
  }

  GroupConfig config_;
  SnapshotSchedule schedule_;
};

TEST_F(SnapshotScheduleTest, WantedSnapshotWaitsForANewEntry) {
  Take(0);
  schedule_.Want();
  EXPECT_FALSE(IsDue(0, Durability::kOnDisk, 10));
  EXPECT_TRUE(IsDue(0));
}

TEST_F(SnapshotScheduleTest, LargeStateIsNotWrittenAgainAfterFewChanges) {
  Take(0, 10 * kMebibyte);
  schedule_.OnApplied(config_.snapshot_bytes);
  EXPECT_FALSE(IsDue(0));
  schedule_.OnApplied(2 * kMebibyte);
  EXPECT_TRUE(IsDue(0));
}

TEST_F(SnapshotScheduleTest, BacklogOnDiskMustShrinkByAQuarter) {
  Take(100 * kMebibyte);
  EXPECT_FALSE(IsDue(76 * kMebibyte));
  EXPECT_TRUE(IsDue(75 * kMebibyte));
}

TEST_F(SnapshotScheduleTest, LogInMemoryMustBeHalfDeadOrHaveLostItsClaims) {
  Take(4 * kMebibyte);
  EXPECT_FALSE(IsDue(3 * kMebibyte, Durability::kInMemory));
  EXPECT_TRUE(IsDue(2 * kMebibyte, Durability::kInMemory));
  schedule_.set_had_claims(true);
  EXPECT_TRUE(IsDue(4 * kMebibyte, Durability::kInMemory));
}

}  // namespace
}  // namespace warren::replication::snapshot_schedule_test
