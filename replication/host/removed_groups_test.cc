#include "replication/host/removed_groups.h"

#include "gtest/gtest.h"

#include "replication/log/testing/log_fixture.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

using ::warren::testing::IsOk;

TEST(RemovedGroupsTest, RemovedGroupsAreRememberedAfterARestart) {
  log::LogFixture log;
  ASSERT_THAT(log.Open(), IsOk());
  {
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(removed_groups.Open(&*log, nullptr, RemovedGroups::Start::kFirst), IsOk());
    EXPECT_FALSE(removed_groups.Holds(GroupId(7)));
    ASSERT_THAT(removed_groups.RecordRemoved(GroupId(7)), IsOk());
    ASSERT_THAT(removed_groups.RecordRemoved(GroupId(9)), IsOk());
    EXPECT_TRUE(removed_groups.Holds(GroupId(7)));
    log.WriteAll();
  }
  for (int restart = 0; restart < 3; ++restart) {
    ASSERT_THAT(log.Open(), IsOk());
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(
        removed_groups.Open(&*log, log.Recovered(kNodeGroup.value()), RemovedGroups::Start::kLater),
        IsOk());
    EXPECT_TRUE(removed_groups.Holds(GroupId(7)));
    EXPECT_FALSE(removed_groups.Holds(GroupId(8)));
    EXPECT_TRUE(removed_groups.Holds(GroupId(9)));
    ASSERT_THAT(removed_groups.RecordRemoved(GroupId(100 + static_cast<uint64_t>(restart))),
                IsOk());
    log.WriteAll();
  }
}

TEST(RemovedGroupsTest, OnlyLaterGroupsThatTheNodeHasNotLeftAreNew) {
  log::LogFixture log;
  ASSERT_THAT(log.Open(), IsOk());
  RemovedGroups removed_groups(HostBug::kNone);
  ASSERT_THAT(removed_groups.Open(&*log, nullptr, RemovedGroups::Start::kFirst), IsOk());
  EXPECT_FALSE(removed_groups.IsNew(GroupId(8)));
  removed_groups.SetFirstNew(GroupId(8));
  ASSERT_THAT(removed_groups.RecordLost(GroupId(9)), IsOk());
  EXPECT_FALSE(removed_groups.IsNew(GroupId(7)));
  EXPECT_TRUE(removed_groups.IsNew(GroupId(8)));
  EXPECT_FALSE(removed_groups.IsNew(GroupId(9)));
}

TEST(RemovedGroupsTest, RemovalsRecordedInAdvanceTakeEffectAfterARestart) {
  log::LogFixture log;
  ASSERT_THAT(log.Open(), IsOk());
  {
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(removed_groups.Open(&*log, nullptr, RemovedGroups::Start::kFirst), IsOk());
    ASSERT_THAT(removed_groups.RecordRemovedAtRestart(GroupId(7)), IsOk());
    ASSERT_THAT(removed_groups.RecordRemovedAtRestart(GroupId(8)), IsOk());
    ASSERT_THAT(removed_groups.RecordRemoved(GroupId(100)), IsOk());
    EXPECT_FALSE(removed_groups.Holds(GroupId(7)));
    EXPECT_FALSE(removed_groups.Holds(GroupId(8)));
    EXPECT_TRUE(removed_groups.Holds(GroupId(100)));
    log.WriteAll();
  }
  ASSERT_THAT(log.Open(), IsOk());
  RemovedGroups removed_groups(HostBug::kNone);
  ASSERT_THAT(
      removed_groups.Open(&*log, log.Recovered(kNodeGroup.value()), RemovedGroups::Start::kLater),
      IsOk());
  EXPECT_TRUE(removed_groups.Holds(GroupId(7)));
  EXPECT_TRUE(removed_groups.Holds(GroupId(8)));
  EXPECT_FALSE(removed_groups.Holds(GroupId(9)));
  EXPECT_TRUE(removed_groups.Holds(GroupId(100)));
}

TEST(RemovedGroupsTest, AGroupInMemoryThatAPeerHasCountsAsLost) {
  log::LogFixture log;
  ASSERT_THAT(log.Open(), IsOk());
  {
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(removed_groups.Open(&*log, nullptr, RemovedGroups::Start::kFirst), IsOk());
    ASSERT_THAT(removed_groups.RecordRemovedAtRestart(GroupId(7)), IsOk());
    ASSERT_THAT(removed_groups.RecordRemoved(GroupId(8)), IsOk());
    log.WriteAll();
  }
  ASSERT_THAT(log.Open(), IsOk());
  RemovedGroups removed_groups(HostBug::kNone);
  ASSERT_THAT(
      removed_groups.Open(&*log, log.Recovered(kNodeGroup.value()), RemovedGroups::Start::kLater),
      IsOk());
  removed_groups.NoteReplicaElsewhere(GroupId(7));
  removed_groups.NoteReplicaElsewhere(GroupId(8));
  EXPECT_FALSE(removed_groups.Holds(GroupId(7)));
  EXPECT_TRUE(removed_groups.MayHaveLost(GroupId(7)));
  EXPECT_TRUE(removed_groups.Holds(GroupId(8)));
}

TEST(RemovedGroupsTest, GroupsOfOtherNodesFillTheGaps) {
  log::LogFixture log;
  ASSERT_THAT(log.Open(), IsOk());
  {
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(removed_groups.Open(&*log, nullptr, RemovedGroups::Start::kFirst), IsOk());
    for (uint64_t group = 3; group <= 300; group += 3) {
      removed_groups.Add(GroupId(group - 2));
      removed_groups.Add(GroupId(group - 1));
      ASSERT_THAT(removed_groups.RecordRemovedAtRestart(GroupId(group)), IsOk());
      ASSERT_THAT(removed_groups.RecordRemoved(GroupId(group)), IsOk());
    }
    log.WriteAll();
  }
  ASSERT_THAT(log.Open(), IsOk());
  const log::RecoveredGroup* const found = log.Recovered(kNodeGroup.value());
  EXPECT_LT(found->snapshot->state.size(), 30u);
  RemovedGroups removed_groups(HostBug::kNone);
  ASSERT_THAT(removed_groups.Open(&*log, found, RemovedGroups::Start::kLater), IsOk());
  EXPECT_TRUE(removed_groups.Holds(GroupId(1)));
  EXPECT_TRUE(removed_groups.Holds(GroupId(300)));
}

TEST(RemovedGroupsTest, RemovingAGroupRecordedInAdvanceWritesNothing) {
  log::LogFixture log;
  ASSERT_THAT(log.Open(), IsOk());
  RemovedGroups removed_groups(HostBug::kNone);
  ASSERT_THAT(removed_groups.Open(&*log, nullptr, RemovedGroups::Start::kFirst), IsOk());
  ASSERT_THAT(removed_groups.RecordRemovedAtRestart(GroupId(7)), IsOk());
  ASSERT_THAT(removed_groups.RecordRemovedAtRestart(GroupId(7)), IsOk());
  log.WriteAll();
  const size_t writes = log.listener.completions.size();
  EXPECT_EQ(writes, 2u) << "one write creates the list, and one adds the group";
  ASSERT_THAT(removed_groups.RecordRemoved(GroupId(7)), IsOk());
  log.WriteAll();
  EXPECT_EQ(log.listener.completions.size(), writes);
  EXPECT_TRUE(removed_groups.Holds(GroupId(7)));
}

TEST(RemovedGroupsTest, NodeThatHasLostItsLogMayHaveLostAllOlderGroups) {
  log::LogFixture log;
  ASSERT_THAT(log.Open(), IsOk());
  {
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(removed_groups.Open(&*log, nullptr, RemovedGroups::Start::kLater), IsOk());
    EXPECT_TRUE(removed_groups.MayHaveLost(GroupId(7)));
    log.WriteAll();
  }
  ASSERT_THAT(log.Open(), IsOk());
  {
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(
        removed_groups.Open(&*log, log.Recovered(kNodeGroup.value()), RemovedGroups::Start::kLater),
        IsOk());
    EXPECT_TRUE(removed_groups.MayHaveLost(GroupId(9))) << "it is not known yet which are new";
    ASSERT_THAT(removed_groups.RecordRemovedAtRestart(GroupId(6)), IsOk());
    removed_groups.SetFirstNew(GroupId(9));
    EXPECT_TRUE(removed_groups.MayHaveLost(GroupId(8)));
    EXPECT_FALSE(removed_groups.MayHaveLost(GroupId(9)));
    log.WriteAll();
  }
  ASSERT_THAT(log.Open(), IsOk());
  RemovedGroups removed_groups(HostBug::kNone);
  ASSERT_THAT(
      removed_groups.Open(&*log, log.Recovered(kNodeGroup.value()), RemovedGroups::Start::kLater),
      IsOk());
  EXPECT_TRUE(removed_groups.MayHaveLost(GroupId(8)));
  EXPECT_FALSE(removed_groups.MayHaveLost(GroupId(9)));
  EXPECT_TRUE(removed_groups.Holds(GroupId(6)));
  EXPECT_FALSE(removed_groups.Holds(GroupId(8)));
}

TEST(RemovedGroupsTest, OnlyALossCausesDoubts) {
  log::LogFixture log;
  ASSERT_THAT(log.Open(), IsOk());
  {
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(removed_groups.Open(&*log, nullptr, RemovedGroups::Start::kFirst), IsOk());
    EXPECT_FALSE(removed_groups.MayHaveLost(GroupId(7)));
    log.WriteAll();
  }
  ASSERT_THAT(log.Open(), IsOk());
  log::RecoveredGroup found = *log.Recovered(kNodeGroup.value());
  for (const bool is_damaged : {false, true}) {
    found.hard_state.amnesiac = is_damaged;
    RemovedGroups removed_groups(HostBug::kNone);
    ASSERT_THAT(removed_groups.Open(&*log, &found, RemovedGroups::Start::kLater), IsOk());
    EXPECT_EQ(removed_groups.MayHaveLost(GroupId(7)), is_damaged);
  }
}

}  // namespace
}  // namespace warren::replication
