#include "replication/simple/group_client.h"

#include <atomic>
#include <future>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/simple/simple_machine.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::warren::testing::IsOk;
using ::warren::testing::IsOkAndHolds;
using ::warren::testing::StatusIs;
using Code = absl::StatusCode;
using Tally = absl::StatusOr<std::string>;

constexpr uint64_t kCounterGroup = 7;
constexpr GroupKind kCounterKind{64};
// For calls that cannot succeed.
constexpr absl::Duration kBriefly = absl::Milliseconds(300);

// Counts its commands.
class Counter final : public SimpleMachine {
 public:
  explicit Counter(std::atomic<int>* applied) : applied_(applied) {}
  std::string Apply(std::string_view) override {
    ++*applied_;
    return std::to_string(++count_);
  }
  std::string Snapshot() const override { return std::to_string(count_); }
  absl::Status Restore(std::string_view snapshot) override {
    return absl::SimpleAtoi(std::string(snapshot), &count_) ? absl::OkStatus()
                                                            : absl::DataLossError("not a number");
  }
  Tally Query(std::string_view query) const override {
    if (!query.empty()) return absl::UnavailableError("the machine's own error");
    return Snapshot();
  }

 private:
  std::atomic<int>* const applied_;
  int count_ = 0;
};

class GroupClientTest : public ::testing::Test {
 protected:
  // The group's first members are the first `members` nodes.
  void StartNodes(uint64_t nodes, uint64_t members) {
    TestClusterOptions options;
    options.configure = [this](NodeConfig& config) {
      config.host.group.snapshot_entries = 20;
      starting_ = config.node.value();
    };
    options.platform = [this](NodePlatform& platform) {
      if (starting_ == without_kind_) return;
      platform.machines[kCounterKind] = Replicate(
          [applied = &applied_[starting_]](GroupId) { return std::make_unique<Counter>(applied); });
    };
    cluster_ = std::make_unique<TestCluster>(nodes, options);
    for (uint64_t node = 1; node <= members; ++node) members_.emplace_back(node);
  }
  void StartGroup(uint64_t nodes, uint64_t members) {
    StartNodes(nodes, members);
    ASSERT_THAT(On(1).Create(kCounterKind), IsOk());
  }
  GroupClient On(uint64_t node, size_t pending_bytes_max = 1 << 20) {
    return GroupClient(&(*cluster_)[node], GroupId(kCounterGroup), members_,
                       {.timeout = absl::Minutes(1), .pending_bytes_max = pending_bytes_max});
  }
  static std::future<Tally> Begin(const GroupClient& client) {
    std::promise<Tally> promise;
    std::future<Tally> future = promise.get_future();
    client.Propose("", [held = std::move(promise)](Tally result) mutable {
      held.set_value(std::move(result));
    });
    return future;
  }
  void Count(uint64_t node, int commands) {
    const GroupClient client = On(node);
    for (int i = 0; i < commands; ++i) ASSERT_THAT(client.Propose(""), IsOk());
  }

  uint64_t starting_ = 0;
  uint64_t without_kind_ = 0;         // This node does not register the counter.
  std::atomic<int> applied_[6] = {};  // Calls of Apply(), by node.
  std::vector<NodeId> members_;
  std::unique_ptr<TestCluster> cluster_;
};

TEST_F(GroupClientTest, EveryNodeProposesAndReadsAlsoWithoutAReplica) {
  StartNodes(4, 3);
  ASSERT_THAT(On(4).Create(kCounterKind), IsOk());
  for (uint64_t node = 1; node <= 4; ++node) {
    EXPECT_THAT(On(node).Create(kCounterKind), IsOk());
    EXPECT_THAT(On(node).Propose(""), IsOkAndHolds(std::to_string(node)));
    EXPECT_THAT(On(node % 4 + 1).Read(""), IsOkAndHolds(std::to_string(node)));
  }
  EXPECT_THAT(On(2).Read("bad"), StatusIs(Code::kUnavailable, HasSubstr("own error")));
}

TEST_F(GroupClientTest, ConcurrentCommandsGetTheirOwnResultsWhileLeadersChange) {
  StartGroup(3, 3);
  const GroupClient client = On(2);
  std::vector<std::future<Tally>> results;
  for (uint64_t round = 0; round < 6; ++round) {
    for (int i = 0; i < 50; ++i) results.push_back(Begin(client));
    ASSERT_TRUE(cluster_->MakeLeader(round % 3 + 1, kCounterGroup));
  }
  std::set<std::string> different;
  for (auto& result : results) different.insert(result.get().value_or("failed"));
  EXPECT_EQ(different.size(), 300u);
  EXPECT_FALSE(different.contains("failed"));
  EXPECT_THAT(client.Read(""), IsOkAndHolds("300"));
}

TEST_F(GroupClientTest, CommandWhoseAnswerIsLostIsAppliedOnce) {
  StartGroup(4, 3);
  const GroupClient client = On(4);
  ASSERT_THAT(client.Propose(""), IsOkAndHolds("1"));
  ASSERT_TRUE(cluster_->MakeLeader(1, kCounterGroup));
  ASSERT_THAT(client.Read(""), IsOk());
  cluster_->hub().Stall(NodeId(1), NodeId(4));
  std::future<Tally> result = Begin(client);
  ASSERT_TRUE(TestCluster::Await([&] { return applied_[2] >= 2; }));
  cluster_->Stop(1);
  EXPECT_THAT(result.get(), IsOkAndHolds("2"));
  EXPECT_THAT(client.Read(""), IsOkAndHolds("2"));
}

TEST_F(GroupClientTest, WithoutAMajorityOnlyASentCommandIsUnknown) {
  StartGroup(3, 3);
  const GroupClient client = On(1);
  ASSERT_THAT(client.Propose(""), IsOk());
  cluster_->Stop(2);
  cluster_->Stop(3);
  EXPECT_THAT(client.WithTimeout(kBriefly).Propose(""), StatusIs(Code::kUnknown));
  EXPECT_THAT(On(1).WithTimeout(kBriefly).Propose(""),
              StatusIs(Code::kDeadlineExceeded, HasSubstr("not sent")));
}

TEST_F(GroupClientTest, LeaderThatHearsNoMajorityAnswersNoRead) {
  StartGroup(3, 3);
  ASSERT_TRUE(cluster_->MakeLeader(1, kCounterGroup));
  ASSERT_THAT(On(1).Read(""), IsOkAndHolds("0"));
  for (const uint64_t other : {2u, 3u}) cluster_->hub().Stall(NodeId(1), NodeId(other));
  EXPECT_THAT(On(1).WithTimeout(kBriefly).Read(""), StatusIs(Code::kDeadlineExceeded));
}

TEST_F(GroupClientTest, RestartRestoresTheSnapshotAndAppliesOnlyLaterCommands) {
  StartGroup(1, 1);
  Count(1, 100);
  cluster_->Stop(1);
  applied_[1] = 0;
  cluster_->Start(1);
  EXPECT_THAT(On(1).Read(""), IsOkAndHolds("100"));
  EXPECT_LT(applied_[1], 50);
}

TEST_F(GroupClientTest, CreateSucceedsOnlyWhenAnyMemberMayFail) {
  StartNodes(3, 3);
  cluster_->Stop(3);
  EXPECT_THAT(On(1).WithTimeout(absl::Seconds(2)).Create(kCounterKind),
              StatusIs(Code::kDeadlineExceeded));
  cluster_->Start(3);
  ASSERT_THAT(On(1).Create(kCounterKind), IsOk());
  cluster_->Stop(1);
  EXPECT_THAT(On(3).Propose(""), IsOkAndHolds("1"));
  EXPECT_THAT(On(2).Create(kCounterKind), IsOk());
}

TEST_F(GroupClientTest, AllMembersCanBeReplaced) {
  StartGroup(3, 1);
  Count(1, 50);
  const GroupClient client = On(3);
  EXPECT_THAT(client.RemoveMember(NodeId(1)), StatusIs(Code::kFailedPrecondition));
  ASSERT_THAT(client.AddMember(NodeId(2)), IsOk());
  EXPECT_THAT(On(1).DeleteReplica(), StatusIs(Code::kFailedPrecondition));
  ASSERT_THAT(client.RemoveMember(NodeId(1)), IsOk());
  EXPECT_THAT(client.Members(), IsOkAndHolds(ElementsAre(NodeId(2))));
  ASSERT_THAT(On(1).DeleteReplica(), IsOk());
  EXPECT_TRUE((*cluster_)[1].ListGroups().empty());
  cluster_->Stop(1);
  EXPECT_THAT(client.Propose(""), IsOkAndHolds("51"));
  EXPECT_LT(applied_[2], 50);  // It has received a snapshot.
}

TEST_F(GroupClientTest, CreateFindsAGroupWhoseFirstMembersAreGone) {
  StartGroup(3, 1);
  ASSERT_THAT(On(2).AddMember(NodeId(2)), IsOk());
  ASSERT_THAT(On(2).RemoveMember(NodeId(1)), IsOk());
  cluster_->Stop(1);
  EXPECT_THAT(On(2).Create(kCounterKind), IsOk());
  EXPECT_THAT(On(3).Create(kCounterKind), IsOk());
  EXPECT_THAT(On(3).Create(GroupKind{65}),
              StatusIs(Code::kFailedPrecondition, HasSubstr("kind 64")));
}

TEST_F(GroupClientTest, MemberStaysIfTheOthersHaveNoRunningMajority) {
  StartGroup(3, 3);
  ASSERT_TRUE(cluster_->MakeLeader(1, kCounterGroup));
  cluster_->Stop(3);
  ASSERT_TRUE(TestCluster::Await([&] {
    bool trusts = true;
    Node& leader = (*cluster_)[1];
    leader.Do(leader.ShardOfGroup(GroupId(kCounterGroup)),
              [&](Shard& shard) { trusts = shard.Trusts(NodeId(3)); });
    return !trusts;
  }));
  EXPECT_THAT(On(1).WithTimeout(kBriefly).RemoveMember(NodeId(2)),
              StatusIs(Code::kDeadlineExceeded));
  EXPECT_THAT(On(1).Propose(""), IsOkAndHolds("1"));
  EXPECT_THAT(On(1).RemoveMember(NodeId(3)), IsOk());
}

TEST_F(GroupClientTest, FormerMembersCannotCreateTheGroupAgain) {
  StartGroup(3, 2);
  Count(1, 1);
  ASSERT_THAT(On(3).AddMember(NodeId(3)), IsOk());
  for (const uint64_t node : {1u, 2u}) {
    ASSERT_THAT(On(3).RemoveMember(NodeId(node)), IsOk());
    ASSERT_THAT(On(node).DeleteReplica(), IsOk());
  }
  ASSERT_THAT(On(1).Create(kCounterKind), IsOk());
  EXPECT_THAT(On(1).Read(""), IsOkAndHolds("1"));
}

TEST_F(GroupClientTest, FormerSoleMemberCannotCreateTheGroupAgain) {
  StartGroup(2, 1);
  Count(1, 1);
  ASSERT_THAT(On(1).AddMember(NodeId(2)), IsOk());
  ASSERT_THAT(On(1).RemoveMember(NodeId(1)), IsOk());
  ASSERT_THAT(On(1).DeleteReplica(), IsOk());
  cluster_->Stop(1);
  cluster_->Start(1);
  EXPECT_THAT(On(1).Create(kCounterKind), IsOk());  // It exists.
  EXPECT_THAT(On(1).Read(""), IsOkAndHolds("1"));
}

// Nodes 1 and 3 elected a leader without the commands that only nodes 1 and 2 had stored.
TEST_F(GroupClientTest, WipedMemberDoesNotHelpToLoseAcknowledgedCommands) {
  StartGroup(3, 3);
  cluster_->Stop(3);
  Count(1, 5);
  cluster_->Stop(1);
  cluster_->Stop(2);
  cluster_->Wipe(1);
  cluster_->Start(1);
  cluster_->Start(3);
  EXPECT_THAT(On(1).WithTimeout(absl::Seconds(3)).Create(kCounterKind),
              StatusIs(Code::kDeadlineExceeded));
  cluster_->Start(2);
  ASSERT_THAT(On(1).Create(kCounterKind), IsOk());
  EXPECT_THAT(On(1).Propose(""), IsOkAndHolds("6"));
}

// Node 2 answered like a node that has never had the group.
TEST_F(GroupClientTest, WipedMemberAsksAllNodesIfAnotherOneHasLeft) {
  StartGroup(3, 2);
  ASSERT_THAT(On(1).AddMember(NodeId(3)), IsOk());
  ASSERT_THAT(On(1).RemoveMember(NodeId(2)), IsOk());
  ASSERT_THAT(On(2).DeleteReplica(), IsOk());
  cluster_->Stop(1);
  cluster_->Stop(3);
  cluster_->Wipe(1);
  cluster_->Start(1);
  EXPECT_THAT(On(1).WithTimeout(absl::Seconds(2)).Create(kCounterKind),
              StatusIs(Code::kDeadlineExceeded));
  EXPECT_TRUE((*cluster_)[1].ListGroups().empty());
}

TEST_F(GroupClientTest, GroupIsFoundAfterAllItsFirstMembersWereWiped) {
  StartGroup(3, 2);
  Count(1, 5);
  ASSERT_THAT(On(1).AddMember(NodeId(3)), IsOk());
  for (const uint64_t node : {1u, 2u}) ASSERT_THAT(On(3).RemoveMember(NodeId(node)), IsOk());
  for (const uint64_t node : {1u, 2u, 3u}) cluster_->Stop(node);
  for (const uint64_t node : {1u, 2u}) cluster_->Wipe(node);
  for (const uint64_t node : {1u, 2u, 3u}) cluster_->Start(node);
  ASSERT_THAT(On(1).Create(kCounterKind), IsOk());
  EXPECT_THAT(On(1).Read(""), IsOkAndHolds("5"));
}

TEST_F(GroupClientTest, WipedNodeDoesNotReviveADeletedGroup) {
  StartGroup(2, 1);
  ASSERT_THAT(On(1).AddMember(NodeId(2)), IsOk());
  ASSERT_THAT(On(1).Delete(), IsOk());
  ASSERT_TRUE(TestCluster::Await([&] { return (*cluster_)[2].ListGroups().empty(); }));
  cluster_->Stop(1);
  cluster_->Wipe(1);
  cluster_->Start(1);
  EXPECT_THAT(On(1).Create(kCounterKind),
              StatusIs(Code::kFailedPrecondition, HasSubstr("deleted")));
}

TEST_F(GroupClientTest, GroupThatIsKnownToBeNewNeedsOnlyItsMembers) {
  StartNodes(3, 2);
  cluster_->Stop(3);
  EXPECT_THAT(On(1).WithTimeout(kBriefly).Create(kCounterKind), StatusIs(Code::kDeadlineExceeded));
  EXPECT_THAT(On(1).Create(kCounterKind, {.is_new = true}), IsOk());
}

TEST_F(GroupClientTest, WipedFirstMemberFindsTheGroupThatHasGrown) {
  StartGroup(3, 1);
  Count(1, 5);
  for (const uint64_t node : {2u, 3u}) ASSERT_THAT(On(1).AddMember(NodeId(node)), IsOk());
  cluster_->Stop(1);
  cluster_->Wipe(1);
  cluster_->Start(1);
  ASSERT_THAT(On(1).Create(kCounterKind), IsOk());
  EXPECT_THAT(On(1).Propose(""), IsOkAndHolds("6"));
}

TEST_F(GroupClientTest, DeletedGroupStaysDeleted) {
  StartGroup(3, 3);
  ASSERT_THAT(On(2).Delete(), IsOk());
  EXPECT_THAT(On(3).Propose(""), StatusIs(Code::kNotFound));
  EXPECT_THAT(On(1).Delete(), IsOk());
  for (uint64_t node = 1; node <= 3; ++node) {
    ASSERT_TRUE(TestCluster::Await([&] { return (*cluster_)[node].ListGroups().empty(); }));
  }
  EXPECT_THAT(On(1).Create(kCounterKind), StatusIs(Code::kFailedPrecondition));
}

TEST_F(GroupClientTest, UnknownAndWrongKindsAreNamed) {
  StartNodes(1, 1);
  EXPECT_THAT(On(1).Create(GroupKind::kQueue), StatusIs(Code::kInvalidArgument));
  EXPECT_THAT(On(1).Create(GroupKind{65}),
              StatusIs(Code::kUnimplemented, HasSubstr("node 1 has no state machine of kind 65")));
  ASSERT_THAT(On(1).Create(kCounterKind), IsOk());
  EXPECT_THAT(cluster_->Declare(kCounterGroup),
              StatusIs(Code::kFailedPrecondition, HasSubstr("kind 64")));
  Count(1, 1);
  cluster_->Stop(1);
  without_kind_ = 1;
  EXPECT_THAT(cluster_->TryStart(1), StatusIs(Code::kUnimplemented, HasSubstr("kind 64")));
}

TEST_F(GroupClientTest, NodeWithoutTheKindStoresNothingAndJoinsAfterAnUpgrade) {
  without_kind_ = 2;
  StartGroup(2, 1);
  Count(1, 1);
  EXPECT_THAT(On(1).WithTimeout(absl::Seconds(2)).AddMember(NodeId(2)),
              StatusIs(Code::kDeadlineExceeded, HasSubstr("kind")));
  cluster_->Stop(2);
  ASSERT_THAT(cluster_->TryStart(2), IsOk());
  cluster_->Stop(2);
  without_kind_ = 0;
  cluster_->Start(2);
  ASSERT_THAT(On(1).AddMember(NodeId(2)), IsOk());
  EXPECT_TRUE(cluster_->WaitUntilAlike(kCounterGroup)) << cluster_->Describe(kCounterGroup);
}

TEST_F(GroupClientTest, CommandsAreLimitedInBytes) {
  StartNodes(1, 1);
  const GroupClient client = On(1, 1000);
  const size_t most = GroupConfig().write_bytes_max;
  EXPECT_THAT(client.Propose(std::string(most + 1, 'x')), StatusIs(Code::kInvalidArgument));
  std::future<Tally> waiting = Begin(client);  // The group does not exist yet.
  EXPECT_THAT(client.Propose(""), StatusIs(Code::kResourceExhausted));
  ASSERT_THAT(client.Create(kCounterKind), IsOk());
  EXPECT_THAT(waiting.get(), IsOkAndHolds("1"));
  EXPECT_THAT(client.Propose(std::string(most, 'x')), IsOkAndHolds("2"));
}

TEST_F(GroupClientTest, BlockingCallOnAShardIsRefused) {
  StartNodes(1, 1);
  (*cluster_)[1].Do(
      0, [&](Shard&) { EXPECT_THAT(On(1).Read(""), StatusIs(Code::kFailedPrecondition)); });
}

TEST_F(GroupClientTest, StoppingTheNodeDestroysPendingCallbacks) {
  StartNodes(1, 1);
  const GroupClient client = On(1);
  std::future<Tally> waiting = Begin(client);
  cluster_->Stop(1);
  EXPECT_EQ(waiting.wait_for(std::chrono::seconds(0)), std::future_status::ready);
}

}  // namespace
}  // namespace warren::replication
