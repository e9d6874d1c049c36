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
    for (const uint64_t voter : {1u, 2u, 3u}) row.mutable_member()->add_voters(voter);
    row.mutable_member()->set_last_index(last_index);
    row.mutable_member()->set_is_stranded(seems == Seems::kStranded);
    row.mutable_member()->set_leads(seems == Seems::kLeader);
    plan_.Add(cluster::NodeId(node), row);
  }
  enum class Votes : bool { kNo, kYes };
  void AddVoter(uint64_t node, uint64_t last_index, Votes votes,
                const std::vector<uint64_t>& voters = {1, 2, 3, 4, 5}) {
    admin::v1::StrandedGroup row = Report();
    row.set_is_amnesiac(votes == Votes::kNo);
    row.mutable_member()->set_is_whole(true);
    row.mutable_member()->set_last_index(last_index);
    row.mutable_member()->mutable_voters()->Add(voters.begin(), voters.end());
    plan_.Add(cluster::NodeId(node), row);
  }
  enum class Is : uint8_t { kFetching, kFailed };
  void AddIncomplete(uint64_t node, uint64_t last_term, Is is) {
    admin::v1::StrandedGroup row = Report();
    row.mutable_member()->set_last_term(last_term);
    row.mutable_member()->set_has_failed(is == Is::kFailed);
    plan_.Add(cluster::NodeId(node), row);
  }
  static auto At(uint64_t node) {
    return ElementsAre(Pair(cluster::NodeId(node), ElementsAre(kGroup)));
  }
  static auto Only(uint64_t node) {
    return ElementsAre(Pair(kGroup, ElementsAre(cluster::NodeId(node))));
  }
  std::vector<admin::v1::Recovered> Rows(
      RecoveryPlan::Stage stage = RecoveryPlan::Stage::kPlanned) const {
    return plan_.Rows({cluster::NodeId(1), "warren@a", {}}, stage);
  }

  RecoveryPlan plan_{
      {cluster::NodeId(1), cluster::NodeId(2), cluster::NodeId(3), cluster::NodeId(4)},
      /*lost_nodes=*/1};
};

TEST_F(RecoveryPlanTest, TheLongestLogContinues) {
  AddReplica(1, 10, Seems::kStranded);
  AddReplica(2, 12, Seems::kStranded);
  AddReplica(3, 11, Seems::kElectable);
  EXPECT_THAT(plan_.QueuesByNode(), At(2));
}

TEST_F(RecoveryPlanTest, AReplicaThatMissedAChangeOfMembersDoesNotTakeOver) {
  AddReplica(1, 10, Seems::kStranded);
  AddReplica(2, 12, Seems::kElectable);
  EXPECT_THAT(plan_.QueuesByNode(), IsEmpty());
  EXPECT_THAT(Rows(), IsEmpty());
}

TEST_F(RecoveryPlanTest, OnlyTheAmnesiacsThatAMajorityNeedsVoteAgain) {
  AddVoter(1, 12, Votes::kYes);
  AddVoter(2, 12, Votes::kYes);
  AddVoter(3, 10, Votes::kNo);
  AddVoter(4, 11, Votes::kNo);
  EXPECT_THAT(plan_.VotersToResume(), Only(4));
  EXPECT_THAT(Rows().at(0).result(), HasSubstr("would continue"));
}

TEST_F(RecoveryPlanTest, AGroupWhoseOtherVoterHasNoReplicaContinuesAlone) {
  AddVoter(1, 12, Votes::kYes, {1, 2, 5});
  EXPECT_THAT(plan_.QueuesByNode(), At(1));
}

TEST_F(RecoveryPlanTest, AVoterThatTheCallerDoesNotKnowIsNotGivenUp) {
  admin::v1::StrandedGroup row = Report();
  row.mutable_member()->set_is_whole(true);
  for (const uint64_t voter : {1u, 5u, 6u}) row.mutable_member()->add_voters(voter);
  row.mutable_member()->set_has_unnamed_voter(true);
  plan_.Add(cluster::NodeId(1), row);
  EXPECT_THAT(plan_.QueuesByNode(), IsEmpty());
}

TEST_F(RecoveryPlanTest, NothingIsGivenUpWhileAReplicaFetchesEntries) {
  AddVoter(1, 10, Votes::kYes);
  AddVoter(2, 10, Votes::kYes);
  AddVoter(3, 10, Votes::kNo);
  AddIncomplete(4, 0, Is::kFetching);
  EXPECT_THAT(plan_.VotersToResume(), IsEmpty());
  EXPECT_THAT(Rows().at(0).result(), HasSubstr("has fetched"));
}

TEST_F(RecoveryPlanTest, AStrandedGroupWaitsOnlyForALongerLogThatCanBeRepaired) {
  AddReplica(1, 10, Seems::kStranded);
  AddIncomplete(2, 2, Is::kFetching);
  EXPECT_THAT(plan_.QueuesByNode(), IsEmpty());
  EXPECT_THAT(plan_.AwaitedFetches(), At(2));
  AddIncomplete(2, 1, Is::kFetching);
  EXPECT_THAT(plan_.QueuesByNode(), At(1));
}

TEST_F(RecoveryPlanTest, IfAllReplicasFetchTheLongestLogIsFirst) {
  AddIncomplete(1, 1, Is::kFetching);
  AddIncomplete(2, 2, Is::kFetching);
  EXPECT_THAT(plan_.AwaitedFetches(), At(2));
}

TEST_F(RecoveryPlanTest, AFailedReplicaIsNoVoter) {
  AddVoter(1, 10, Votes::kYes, {1, 2, 5});
  AddIncomplete(2, 0, Is::kFailed);
  EXPECT_THAT(plan_.QueuesByNode(), At(1));
  AddIncomplete(2, 2, Is::kFailed);
  EXPECT_THAT(plan_.QueuesByNode(), IsEmpty());
  EXPECT_THAT(plan_.AwaitedFetches(), IsEmpty());
  EXPECT_THAT(Rows().at(0).result(), HasSubstr("replica has stopped"));
  EXPECT_FALSE(Rows().at(0).is_unfinished());
  EXPECT_TRUE(Rows(RecoveryPlan::Stage::kDone).at(0).is_unfinished());
}

TEST_F(RecoveryPlanTest, AReplicaOnAnOlderNodeIsNotKnownToVote) {
  AddVoter(1, 10, Votes::kYes, {1, 2, 5});
  AddVoter(2, 10, Votes::kYes, {});
  EXPECT_THAT(Rows().at(0).result(), HasSubstr("older version"));
}

TEST_F(RecoveryPlanTest, AnEmptyAmnesiacVotesAgainAlsoIfTheLostNodeWasNoVoter) {
  AddVoter(1, 12, Votes::kYes, {1, 2});
  admin::v1::StrandedGroup empty = Report();
  empty.set_is_amnesiac(true);
  plan_.Add(cluster::NodeId(2), empty);
  EXPECT_THAT(plan_.VotersToResume(), Only(2));
}

TEST_F(RecoveryPlanTest, ALearnerWithEntriesThatTheVotersHaveLostContinues) {
  AddVoter(1, 10, Votes::kYes, {1, 2, 5});
  AddVoter(2, 11, Votes::kNo, {1, 2, 5});
  AddVoter(3, 11, Votes::kNo, {1, 2, 5});
  EXPECT_THAT(plan_.VotersToResume(), Only(2));
  AddVoter(3, 12, Votes::kNo, {1, 2, 5});
  EXPECT_THAT(plan_.VotersToResume(), IsEmpty());
  EXPECT_THAT(plan_.QueuesByNode(), At(3));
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
