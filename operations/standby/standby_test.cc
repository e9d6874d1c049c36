#include "operations/standby/standby.h"

#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace warren::operations {
namespace {

using replication::GroupId;

// A standby with a recent cut.
class StandbyStatusTest : public ::testing::Test {
 protected:
  StandbyStatusTest() {
    own_.site.role = cluster::SiteRole::kStandby;
    own_.site.generation = 1;
    own_.lag = absl::Milliseconds(100);
    status_.set_peer_role("active");
    status_.set_peer_epoch(1);
  }
  std::string State(bool is_whole = true) {
    JudgeStandby(own_, is_whole, &status_);
    return status_.state() + (status_.is_healthy() ? ", healthy" : "");
  }

  broker::SiteStatus own_;
  api::StandbyStatus status_;
};

TEST_F(StandbyStatusTest, OnlyARecentCutOfAllQueuesIsHealthy) {
  EXPECT_EQ(State(), "following, healthy");
  own_.incomplete = {GroupId(7)};
  EXPECT_EQ(State(), "incomplete");
  own_.lag = absl::Seconds(6);
  EXPECT_EQ(State(), "lagging");
  own_.lag.reset();
  EXPECT_EQ(State(), "copying");
  own_.site.generation = 0;
  EXPECT_EQ(State(), "disconnected") << "only the active site has reached the other one";
}

TEST_F(StandbyStatusTest, LostConnectionCountsAtOnceUnlessASilentNodeMayHaveOne) {
  status_.Clear();
  EXPECT_EQ(State(), "disconnected");
  EXPECT_EQ(State(false), "following, healthy");
  own_.lag = absl::Seconds(6);
  EXPECT_EQ(State(false), "disconnected");
}

TEST_F(StandbyStatusTest, RecentCutDoesNotHideAnotherRole) {
  status_.set_peer_role("replaced");
  EXPECT_EQ(State(), "disconnected");
  own_.site.role = cluster::SiteRole::kReplaced;
  EXPECT_EQ(State(), "replaced");
  own_.site.is_planned = true;
  EXPECT_EQ(State(), "handed_over");
}

TEST(NameIncompleteTest, StandbyNamesQueuesByTheGroupsOfTheirSources) {
  const auto copy = [](const char* name, uint64_t group, uint64_t source) {
    auto queue = std::make_shared<cluster::Queue>();
    queue->name = name;
    queue->group = GroupId(group);
    queue->copy_of = cluster::CopyOf{.source = GroupId(source)};
    return queue;
  };
  const std::vector<broker::QueuePointer> queues = {copy("a", 7, 8), copy("b", 8, 7)};
  const std::vector groups = {GroupId(7), GroupId(9)};
  const auto rows = NameIncomplete(groups, queues, true);
  ASSERT_EQ(rows.size(), 2);
  EXPECT_EQ(rows[0].name(), "b");
  EXPECT_EQ(rows[1].name(), "");
  EXPECT_EQ(NameIncomplete(groups, queues, false).at(0).name(), "a");
}

}  // namespace
}  // namespace warren::operations
