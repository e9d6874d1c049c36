#include "replication/log/recent_entries.h"

#include "gtest/gtest.h"

#include "replication/log/testing/log_fixture.h"

namespace warren::log {
namespace {

class RecentEntriesTest : public ::testing::Test {
 protected:
  void Evict(uint64_t written) {
    recent_.Evict(FrameNo(written), [this](GroupNo no) { return no == a_.no() ? &a_ : &b_; });
  }

  GroupState a_{GroupNo(1), raft::GroupId(11)};
  GroupState b_{GroupNo(2), raft::GroupId(12)};
  RecentEntries recent_{3 * (100 + RecentEntries::kEntryOverheadBytes)};
};

TEST_F(RecentEntriesTest, OldestEntriesAreDroppedFirst) {
  recent_.Add(a_, MakeEntries(1, 2, 1, 100), FrameNo(1));
  recent_.Add(b_, MakeEntries(1, 2, 1, 100), FrameNo(2));
  Evict(2);
  EXPECT_EQ(a_.recent().size(), 0);
  EXPECT_EQ(b_.recent().size(), 2);
  EXPECT_EQ(recent_.bytes(), 2 * (100 + RecentEntries::kEntryOverheadBytes));
}

TEST_F(RecentEntriesTest, UnwrittenEntriesAreKept) {
  recent_.Add(a_, MakeEntries(1, 5, 1, 100), FrameNo(1));
  recent_.Add(b_, MakeEntries(1, 5, 1, 100), FrameNo(2));
  Evict(0);
  EXPECT_EQ(a_.recent().size(), 5);
  Evict(1);
  EXPECT_EQ(a_.recent().size(), 0);
  EXPECT_EQ(b_.recent().size(), 5);
}

TEST_F(RecentEntriesTest, ReplacedSuffixDoesNotDropNewEntries) {
  recent_.Add(a_, MakeEntries(1, 4, 1, 100), FrameNo(1));
  recent_.Truncate(a_, raft::Index(3), FrameNo(9));
  recent_.Add(a_, MakeEntries(3, 4, 2, 100), FrameNo(9));
  Evict(8);  // Frame 9 is not written yet.
  ASSERT_EQ(a_.recent().size(), 4);
  EXPECT_EQ(a_.recent().back().id.term, raft::Term(2));
  Evict(9);
  EXPECT_LE(recent_.bytes(), 3 * (100 + RecentEntries::kEntryOverheadBytes));
}

TEST_F(RecentEntriesTest, TruncationFreesMemory) {
  recent_.Add(a_, MakeEntries(1, 4, 1, 100), FrameNo(1));
  recent_.Truncate(a_, raft::Index(1), FrameNo(2));
  EXPECT_EQ(recent_.bytes(), 0);
  recent_.Add(b_, MakeEntries(1, 4, 1, 100), FrameNo(3));
  recent_.Forget(b_);
  EXPECT_EQ(recent_.bytes(), 0);
}

TEST_F(RecentEntriesTest, GroupsThatComeAndGoLeaveNothingBehind) {
  recent_.Add(a_, MakeEntries(1, 2, 1, 100), FrameNo(1));
  for (uint64_t frame = 2; frame <= 10'000; ++frame) {
    recent_.Add(b_, MakeEntries(1, 1, 1, 100), FrameNo(frame));
    recent_.Forget(b_);
    Evict(frame);
  }
  EXPECT_LT(recent_.TurnsForTest(), 100);

  // The entries of the group that stayed are still the first to be evicted.
  ASSERT_EQ(a_.recent().size(), 2);
  recent_.Add(b_, MakeEntries(1, 2, 1, 100), FrameNo(10'001));
  Evict(10'001);
  EXPECT_EQ(a_.recent().size(), 0);
  EXPECT_EQ(b_.recent().size(), 2);
}

TEST_F(RecentEntriesTest, LimitIncludesTheBookkeepingOfSmallEntries) {
  constexpr size_t kLimit = size_t{1} << 20;
  RecentEntries recent(kLimit);
  for (uint64_t index = 1; index <= 20'000; ++index) {
    recent.Add(a_, MakeEntries(index, index, 1, 40), FrameNo(index));
    recent.Evict(FrameNo(index), [this](GroupNo) { return &a_; });
  }
  // Half of the ring may be empty. A turn takes 32 bytes, and the allocations of a payload 64.
  EXPECT_LE(a_.recent().size() * (2 * sizeof(raft::Entry) + 32 + 64 + 40), kLimit);
}

}  // namespace
}  // namespace warren::log
