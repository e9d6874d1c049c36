#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/log/testing/log_fixture.h"
#include "tests/support/status_matchers.h"

namespace warren::log {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using warren::testing::IsOk;

constexpr raft::GroupId kGroup(7);

class LogRetirementTest : public ::testing::Test {
 protected:
  LogRetirementTest() {
    EXPECT_THAT(log_.Open(), IsOk());
    EXPECT_THAT(log_.Create(7), IsOk());
  }
  // Retires the segments with everything written so far.
  void Retire() {
    log_.WriteAll();
    log_.FillSegments(log_.config.segments_kept + 2);
    log_.MaintainAll();
  }

  LogFixture log_;
};

TEST_F(LogRetirementTest, NeededEntriesMoveToTheStore) {
  ASSERT_THAT(log_.Append(7, MakeEntries(1, 9, 1)), IsOk());
  ASSERT_THAT(log_.Snapshot(7, MakeSnapshot(6, 1, {2, 5})), IsOk());
  log_.config.memory_bytes = 0;
  Retire();
  EXPECT_GT(log_->GetStats().store_bytes_moved, 0);
  for (int reopened = 0; reopened < 2; ++reopened) {
    ASSERT_THAT(log_.Open(), IsOk());
    for (const uint64_t index : std::vector<uint64_t>{2, 5, 7, 8, 9}) {
      EXPECT_THAT(log_.ReadOne(7, index), HasSubstr("@1:entry " + std::to_string(index)));
    }
    EXPECT_EQ(log_.ReadOne(7, 3), "NOT_FOUND");
    EXPECT_EQ(log_.Recovered(7)->snapshot->state, "state at 6");
    EXPECT_TRUE(log_.Recovered(7)->missing.empty());
  }
}

TEST_F(LogRetirementTest, DeadEntriesAreNotMoved) {
  log_.WriteAll();
  log_.config.memory_bytes = 0;
  ASSERT_THAT(log_.Open(), IsOk());
  ASSERT_THAT(log_.Append(7, MakeEntries(1, 5, 1, 1000)), IsOk());
  ASSERT_THAT(log_.Snapshot(7, MakeSnapshot(5, 1)), IsOk());
  Retire();
  const LogStats stats = log_->GetStats();
  EXPECT_GT(stats.user_bytes_retired, 5000);
  EXPECT_LT(stats.user_bytes_moved, 5000) << "only entries of the filler group are still needed";
  EXPECT_EQ(log_.ReadOne(7, 5), "NOT_FOUND");
}

TEST_F(LogRetirementTest, HardStateIsMoved) {
  Write write = log_.MakeWrite(7);
  write.hard_state = raft::HardState{
      .term = raft::Term(8), .vote = raft::NodeId(2), .commit = raft::Index(), .amnesiac = false};
  ASSERT_THAT(log_->Submit(std::move(write)), IsOk());
  Retire();
  ASSERT_THAT(log_.Open(), IsOk());
  ASSERT_NE(log_.Recovered(7), nullptr);
  EXPECT_EQ(log_.Recovered(7)->hard_state.vote, raft::NodeId(2));
}

TEST_F(LogRetirementTest, ReplacedSuffixIsRemovedFromTheStore) {
  ASSERT_THAT(log_.Append(7, MakeEntries(1, 6, 1)), IsOk());
  Retire();
  ASSERT_THAT(log_.Append(7, MakeEntries(4, 4, 2)), IsOk());
  Retire();
  ASSERT_THAT(log_.Open(), IsOk());
  EXPECT_THAT(log_.ReadOne(7, 3), HasSubstr("3@1:"));
  EXPECT_THAT(log_.ReadOne(7, 4), HasSubstr("4@2:"));
  EXPECT_EQ(log_.ReadOne(7, 5), "NOT_FOUND");
  ASSERT_THAT(log_.Append(7, MakeEntries(5, 6, 3)), IsOk());
  log_.WriteAll();
  EXPECT_THAT(log_.ReadOne(7, 6), HasSubstr("6@3:"));
}

TEST_F(LogRetirementTest, ReplacementDuringAMoveCounts) {
  ASSERT_THAT(log_.Append(7, MakeEntries(1, 6, 1)), IsOk());
  log_.WriteAll();
  log_.FillSegments(log_.config.segments_kept + 1);
  ASSERT_THAT(log_.Append(7, MakeEntries(6, 6, 1 + 1)), IsOk());
  // The last step captures the groups; the next write happens before the move.
  while (log_->GetStats().user_bytes_retired == 0) ASSERT_TRUE(log_->Maintain());
  ASSERT_THAT(log_.Append(7, MakeEntries(3, 3, 3)), IsOk());
  log_.MaintainAll();
  for (int reopened = 0; reopened < 2; ++reopened) {
    EXPECT_THAT(log_.ReadOne(7, 2), HasSubstr("2@1:"));
    EXPECT_THAT(log_.ReadOne(7, 3), HasSubstr("3@3:"));
    EXPECT_EQ(log_.ReadOne(7, 4), "NOT_FOUND");
    ASSERT_THAT(log_.Open(), IsOk());
  }
}

TEST_F(LogRetirementTest, DestroyedGroupLeavesNoDataAndItsNumberIsNotReused) {
  ASSERT_THAT(log_.Append(7, MakeEntries(1, 6, 1)), IsOk());
  Retire();
  ASSERT_THAT(log_->Destroy(kGroup, {}), IsOk());
  Retire();
  Retire();
  ASSERT_THAT(log_.Open(), IsOk());
  EXPECT_EQ(log_.Recovered(7), nullptr);
  ASSERT_THAT(log_.Create(7), IsOk());
  EXPECT_EQ(log_.ReadOne(7, 1), "NOT_FOUND");
}

TEST_F(LogRetirementTest, ShortLivedGroupNeedsNoMove) {
  log_.WriteAll();
  log_.FillSegments(1);
  ASSERT_THAT(log_.Create(8), IsOk());
  log_.WriteAll();
  log_.FillSegments(1);
  ASSERT_THAT(log_.Append(8, MakeEntries(1, 1, 1)), IsOk());
  ASSERT_THAT(log_->Destroy(raft::GroupId(8), {}), IsOk());
  log_.WriteAll();
  log_.FillSegments(1);
  log_.MaintainAll();
  ASSERT_THAT(log_.Open(), IsOk());
  EXPECT_TRUE(log_.recovery.whole) << log_.recovery.why_not_whole;
}

TEST_F(LogRetirementTest, GroupsAreNotifiedBeforeTheirSegmentRetires) {
  ASSERT_THAT(log_.Append(7, MakeEntries(1, 6, 1)), IsOk());
  log_.WriteAll();
  log_.FillSegments(log_.config.segments_kept);
  log_.MaintainAll();
  EXPECT_THAT(log_.listener.near, Contains(kGroup));
}

TEST_F(LogRetirementTest, FilesAreReused) {
  for (int i = 0; i < 10; ++i) Retire();
  const LogStats stats = log_->GetStats();
  EXPECT_LE(stats.segments + stats.segments_free, log_.config.segments_kept + 3);
  ASSERT_THAT(log_.Open(), IsOk());
  EXPECT_TRUE(log_.recovery.whole) << log_.recovery.why_not_whole;
  EXPECT_THAT(log_.recovery.damage, ::testing::IsEmpty());
}

TEST_F(LogRetirementTest, RetirementAndItsPendingWriteBothComplete) {
  log_.WriteAll();
  log_.config.segments_max = log_.config.segments_kept + 3;
  ASSERT_THAT(log_.Open(), IsOk());
  uint64_t last = 0;
  do {
    ++last;
    ASSERT_THAT(log_.Append(7, MakeEntries(last, last, 1, 4000)), IsOk());
  } while (log_->WriteRound());  // Until the maximum number of segments is reached.
  log_.MaintainAll();
  EXPECT_LT(log_->GetStats().segments, log_.config.segments_max);
  EXPECT_EQ(log_.listener.completions.size(), last + 1);
}

TEST_F(LogRetirementTest, StateIsUnchangedAfterManyRestarts) {
  ASSERT_THAT(log_.Append(7, MakeEntries(1, 6, 1)), IsOk());
  for (int i = 0; i < 12; ++i) {
    log_.WriteAll();
    ASSERT_THAT(log_.Open(), IsOk());
    log_.MaintainAll();
    EXPECT_TRUE(log_.recovery.whole) << log_.recovery.why_not_whole;
    for (uint64_t index = 1; index <= 6; ++index) {
      EXPECT_THAT(log_.ReadOne(7, index), HasSubstr("@1:entry"));
    }
  }
}

// A log with a backlog of 200 kB in its store, and without further writes.
class QuietLogTest : public LogRetirementTest {
 protected:
  QuietLogTest() {
    std::vector<uint64_t> live;
    for (uint64_t index = 1; index <= 50; ++index) {
      std::string payload;  // The store must not be able to compress it.
      while (payload.size() < 4000) payload.push_back(static_cast<char>(rng_.Next()));
      EXPECT_THAT(log_.Append(7, {MakeEntry(index, 1, payload)}), IsOk());
      log_.WriteAll();
      live.push_back(index);
    }
    Snapshot(MakeSnapshot(50, 1, live), 200'000);
    Retire();
    Idle();
    full_bytes_ = log_->GetStats().bytes_on_disk;
  }
  void Snapshot(raft::SnapshotRef snapshot, uint64_t live_bytes) {
    Write write = log_.MakeWrite(7);
    write.snapshot = std::move(snapshot);
    write.live_bytes = live_bytes;
    EXPECT_THAT(log_->Submit(std::move(write)), IsOk());
  }
  void Consume() {
    EXPECT_THAT(log_.Append(7, MakeEntries(51, 51, 1)), IsOk());
    Snapshot(MakeSnapshot(51, 1), 0);
    log_.WriteAll();
  }
  void Idle() {
    for (int second = 0; second < 30; ++second) {
      log_.clock.Advance(absl::Seconds(1));
      log_.MaintainAll();
      log_.WriteAll();
    }
  }
  bool HasFreedTheBacklog() { return log_->GetStats().bytes_on_disk + 190'000 < full_bytes_; }

  base::Rng rng_{1};
  uint64_t full_bytes_ = 0;
};

TEST_F(QuietLogTest, FreesAConsumedBacklog) {
  Consume();
  Idle();
  EXPECT_TRUE(HasFreedTheBacklog());
}

TEST_F(QuietLogTest, FreesABacklogThatWasConsumedBeforeARestart) {
  Consume();
  ASSERT_THAT(log_.Open(), IsOk());
  Idle();
  EXPECT_TRUE(HasFreedTheBacklog());
}

TEST_F(QuietLogTest, FreesTheBacklogOfADestroyedGroup) {
  ASSERT_THAT(log_->Destroy(kGroup, {}), IsOk());
  Idle();
  EXPECT_TRUE(HasFreedTheBacklog());
}

TEST_F(QuietLogTest, WritesNothingWhileTheBacklogStays) {
  const uint64_t rounds = log_->GetStats().rounds;
  Idle();
  EXPECT_EQ(log_->GetStats().rounds, rounds);
}

TEST_F(LogRetirementTest, ProbesShowProgressAndLeaveAWholeLog) {
  ASSERT_THAT(log_.Append(7, MakeEntries(1, 2, 1)), IsOk());
  log_.WriteAll();
  for (int probe = 0; probe < 100; ++probe) {  // They fill several segments.
    const LogProgress before = log_->GetProgress();
    EXPECT_FALSE(before.is_waiting);
    log_->Probe();
    EXPECT_TRUE(log_->GetProgress().is_waiting);
    log_.WriteAll();
    log_.MaintainAll();
    EXPECT_GT(log_->GetProgress().rounds, before.rounds);
  }
  ASSERT_THAT(log_.Open(), IsOk());
  EXPECT_TRUE(log_.recovery.whole);
  EXPECT_TRUE(log_.recovery.damage.empty());
  EXPECT_THAT(log_.ReadOne(7, 2), HasSubstr("entry 2"));
}

}  // namespace
}  // namespace warren::log
