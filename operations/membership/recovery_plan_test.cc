#include "operations/membership/recovery_plan.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::operations {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

class RecoveryPlanTest : public ::testing::Test {
 protected:
  enum class Seems : uint8_t { kStranded, kElectable, kLeader };
  static constexpr cluster::GroupId kGroup{2000};

  static admin::v1::StrandedGroup Report() {
    admin::v1::StrandedGroup row;
    row.set_group(kGroup.value());
    row.set_name("orders");
    row.set_type("quorum");
    return row;
  }
  void AddReplica(uint64_t node, uint64_t last_index, Seems seems) {
    admin::v1::StrandedGroup row = Report();
    row.mutable_member()->set_is_whole(true);
    row.mutable_member()->set_last_term(1);
    row.mutable_member()->set_last_index(last_index);
    row.mutable_member()->set_is_stranded(seems == Seems::kStranded);
    row.mutable_member()->set_leads(seems == Seems::kLeader);
    plan_.Add(cluster::NodeId(node), row);
  }
  std::vector<admin::v1::Recovered> Rows() const {
    return plan_.Rows({cluster::NodeId(1), "warren@a", {}}, RecoveryPlan::Stage::kPlanned);
  }

  RecoveryPlan plan_;
};

TEST_F(RecoveryPlanTest, TheLongestLogContinues) {
  AddReplica(1, 10, Seems::kStranded);
  AddReplica(2, 12, Seems::kStranded);
  AddReplica(3, 11, Seems::kElectable);
  EXPECT_THAT(plan_.QueuesByNode(), ElementsAre(Pair(cluster::NodeId(2), ElementsAre(kGroup))));
}

TEST_F(RecoveryPlanTest, AReplicaThatMissedAChangeOfMembersDoesNotTakeOver) {
  AddReplica(1, 10, Seems::kStranded);
  AddReplica(2, 12, Seems::kElectable);
  EXPECT_THAT(plan_.QueuesByNode(), IsEmpty());
  EXPECT_THAT(Rows(), IsEmpty());
}

TEST_F(RecoveryPlanTest, AGroupWithALeaderIsNotChanged) {
  AddReplica(1, 12, Seems::kStranded);
  AddReplica(2, 12, Seems::kLeader);
  EXPECT_THAT(plan_.QueuesByNode(), IsEmpty());
}

TEST_F(RecoveryPlanTest, AQueueIsLostOnlyIfNoNodeHasAReplica) {
  admin::v1::StrandedGroup lacking = Report();
  lacking.set_lacks_replica(true);
  plan_.Add(cluster::NodeId(1), lacking);
  EXPECT_THAT(plan_.Suspects(), ElementsAre(kGroup));
  EXPECT_THAT(Rows().at(0).result(), HasSubstr("no node has a replica"));
  AddReplica(2, 12, Seems::kLeader);
  EXPECT_THAT(Rows(), IsEmpty());
}

TEST_F(RecoveryPlanTest, APatternSelectsQueues) {
  AddReplica(1, 10, Seems::kStranded);
  plan_.Select(**cluster::Pattern::Compile("^ord"));
  EXPECT_EQ(Rows().size(), 1u);
  plan_.Select(**cluster::Pattern::Compile("^other"));
  EXPECT_THAT(plan_.QueuesByNode(), IsEmpty());
}

}  // namespace
}  // namespace warren::operations
