// Recovery of a group that has permanently lost its majority.
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "raft/core/core.h"
#include "raft/testing/cluster.h"

namespace warren::raft {
namespace {

using ::testing::ElementsAre;
using testing::GroupConfig;
using testing::RaftCluster;
using testing::RaftMember;
using testing::VotersOnly;

ConfigChange Add(uint64_t id) {
  return {.transition = Transition::kAuto,
          .changes = {{.type = MemberChangeType::kAddVoter, .node = NodeId(id)}},
          .context = {}};
}

class RaftLastResortTest : public ::testing::Test {
 protected:
  void Lose(std::initializer_list<uint64_t> ids) {
    for (const uint64_t id : ids) cluster_.Isolate(id);
  }
  void GoOn(uint64_t id) {
    EXPECT_EQ(cluster_.Step(id, GoOnAlone{}).outcome, Outcome::kDone);
    cluster_.Tick(id, 100);
    EXPECT_EQ(cluster_.core(id).role().role, Role::kLeader);
    EXPECT_EQ(cluster_.core(id).membership(), VotersOnly({id}));
  }

  RaftCluster cluster_{{1, 2, 3, 4, 5}};
};

TEST_F(RaftLastResortTest, LogOfTheSoleMemberIsCommitted) {
  cluster_.Elect(1);
  cluster_.Propose(1, "agreed");
  cluster_.Deliver();
  Lose({2, 3, 4});
  cluster_.Propose(1, "perhaps");
  cluster_.Deliver();
  Lose({1});
  cluster_.Tick(5, 100);
  EXPECT_EQ(cluster_[5].AppliedPayloads().size(), 1u);
  GoOn(5);
  EXPECT_THAT(cluster_[5].AppliedPayloads(), ElementsAre("agreed", "perhaps"));
  cluster_.Restart(5);
  cluster_.Tick(5, 100);
  EXPECT_EQ(cluster_.core(5).membership(), VotersOnly({5}));
  cluster_.Propose(5, "alone");
  EXPECT_THAT(cluster_[5].AppliedPayloads(), ElementsAre("agreed", "perhaps", "alone"));
}

// Members are added through the log as usual, so all derive the same membership.
TEST_F(RaftLastResortTest, OtherSurvivorsCanBeAddedAgain) {
  cluster_.Elect(1);
  cluster_.Propose(1, "a");
  cluster_.Deliver();
  Lose({1, 2, 3});
  GoOn(4);
  EXPECT_EQ(cluster_.ProposeChange(4, Add(5)).outcome, Outcome::kDone);
  cluster_.Deliver();
  for (int i = 0; i < 100 && cluster_.core(5).membership() != VotersOnly({4, 5}); ++i) {
    cluster_.Tick(4);
    cluster_.Tick(5);
    cluster_.Deliver();
  }
  EXPECT_EQ(cluster_.core(4).membership(), VotersOnly({4, 5}));
  EXPECT_EQ(cluster_.core(5).membership(), VotersOnly({4, 5}));
  cluster_.CheckSameApplied();
}

TEST_F(RaftLastResortTest, PendingChangeIsCompletedFirst) {
  cluster_.Elect(1);
  cluster_.ProposeChange(1, {.transition = Transition::kJointExplicit,
                             .changes = {{.type = MemberChangeType::kRemove, .node = NodeId(2)},
                                         {.type = MemberChangeType::kRemove, .node = NodeId(3)}},
                             .context = {}});
  cluster_.Deliver();
  Lose({1, 2, 3, 4});
  GoOn(5);
}

TEST_F(RaftLastResortTest, LeaderRefuses) {
  cluster_.Elect(1);
  EXPECT_EQ(cluster_.Step(1, GoOnAlone{}).outcome, Outcome::kRefused);
}

TEST(RaftLastResortAloneTest, NonMemberRefuses) {
  RaftMember member(GroupConfig(), {.membership = VotersOnly({2, 3}), .term = 1, .log = {1}});
  EXPECT_EQ(member.Step(GoOnAlone{}).outcome, Outcome::kRefused);
}

}  // namespace
}  // namespace warren::raft
