#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/threads/poll.h"
#include "operations/membership/node_evacuation.h"
#include "operations/queues/replicas.h"
#include "tests/procedures/test_site.h"
#include "tests/support/status_matchers.h"

namespace warren::procedures::evacuation_test {
namespace {

using cluster::NodeId;
using operations::NodeEvacuation;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr auto kRefused = NodeEvacuation::Loss::kRefused;
constexpr size_t kMessages = 3;

// Node 1 leaves. It has a replica of the queue "moved", and the only one of the empty queue "own".
class InterruptedEvacuationTest : public ::testing::Test {
 protected:
  void SetUp() override {
    site_.Declare("moved", "quorum", {2, 1});
    site_.Declare("own", "classic", {1});
    site_.Publish("moved", Numbered(kMessages));
  }
  void ExpectThatARepetitionMovesAll() {
    NodeEvacuation evacuation(site_.On(), kRefused);
    ASSERT_THAT(evacuation.AddReplicas(), IsOk());
    ASSERT_THAT(evacuation.RemoveReplicas(), IsOk());
    site_.Stop(1);
    EXPECT_THAT(site_.Find("moved", 2)->members, UnorderedElementsAre(NodeId(2), NodeId(3)));
    EXPECT_EQ(site_.BodiesIn("moved", 2), Numbered(kMessages));
    EXPECT_EQ(site_.Find("own", 2), nullptr);
  }
  void ExpectThatRestoreUndoes(NodeEvacuation& evacuation) {
    ASSERT_THAT(evacuation.Restore(), IsOk());
    const broker::QueuePointer moved = site_.Find("moved");
    EXPECT_THAT(moved->members, UnorderedElementsAre(NodeId(1), NodeId(2)));
    EXPECT_THAT(operations::AwaitMembers(site_.On(), *moved, absl::Minutes(1)), IsOk());
    EXPECT_EQ(site_.BodiesIn("moved"), Numbered(kMessages));
  }

  TestSite site_{3};
};

TEST_F(InterruptedEvacuationTest, CheckRefusesIfTheOthersHaveNoMajority) {
  EXPECT_THAT(NodeEvacuation(site_.On(), kRefused).Check(), IsOk());
  site_.Stop(3);
  ASSERT_TRUE(base::PollUntil({.within = absl::Minutes(1)},
                              [&] { return !site_.On().Nodes().IsUp(NodeId(3)); }));
  EXPECT_THAT(NodeEvacuation(site_.On(), kRefused).Check(),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("no majority")));
}

TEST_F(InterruptedEvacuationTest, CallerLeavesWhileReplicasAreAdded) {
  NodeEvacuation evacuation(site_.LeftAfter(0), kRefused);
  evacuation.AddReplicas().IgnoreError();  // A small queue may be complete at the first look.
  ExpectThatRestoreUndoes(evacuation);
  ExpectThatARepetitionMovesAll();
}

TEST_F(InterruptedEvacuationTest, NodeStopsBetweenAddingAndRemoving) {
  ASSERT_THAT(NodeEvacuation(site_.On(), kRefused).AddReplicas(), IsOk());
  site_.Restart(1);
  site_.BodiesIn("own");
  ExpectThatARepetitionMovesAll();
}

TEST_F(InterruptedEvacuationTest, MessageArrivesInAQueueThatCannotMove) {
  NodeEvacuation evacuation(site_.On(), kRefused);
  ASSERT_THAT(evacuation.Check(), IsOk());
  ASSERT_THAT(evacuation.AddReplicas(), IsOk());
  site_.Publish("own", Numbered(1));
  EXPECT_THAT(evacuation.RemoveReplicas(), StatusIs(absl::StatusCode::kFailedPrecondition));
  EXPECT_EQ(site_.BodiesIn("own"), Numbered(1));
  ExpectThatRestoreUndoes(evacuation);
}

TEST_F(InterruptedEvacuationTest, CallerLeavesWhileReplicasAreRemoved) {
  ASSERT_THAT(NodeEvacuation(site_.On(), kRefused).AddReplicas(), IsOk());
  NodeEvacuation(site_.LeftAfter(0), kRefused).RemoveReplicas().IgnoreError();
  ExpectThatARepetitionMovesAll();
}

}  // namespace
}  // namespace warren::procedures::evacuation_test
