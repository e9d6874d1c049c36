// Node: replicas that have lost their data.
#include <atomic>
#include <optional>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/threads/awaited.h"
#include "base/threads/notification.h"
#include "replication/host/group_spec.h"
#include "replication/node.h"
#include "replication/session/queue_replica.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::replication::node_amnesia_test {
namespace {

using ::testing::HasSubstr;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr uint64_t kGroup = 7;

// Regression test: the new replica on node 2 was allowed to vote. It helped to elect node 3, which
// lacked the messages, so they were lost.
TEST(NodeTest, ReplicaThatReplacesALostOneDoesNotVote) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  cluster.Stop(3);
  ASSERT_EQ(cluster.Publish(1, kGroup, 100).confirmed, 100u);
  cluster.Stop(1);
  cluster.Stop(2);
  cluster.LoseLog(2);
  cluster.Start(2);
  cluster.Start(3);
  EXPECT_THAT(
      cluster[3].DeclareQueue(GroupId(kGroup), cluster.All(), {}, {.timeout = absl::Seconds(3)}),
      StatusIs(absl::StatusCode::kDeadlineExceeded));
  cluster.Start(1);
  EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  EXPECT_THAT(cluster.Ready(2, kGroup), ::warren::testing::IsOkAndHolds(100u));
}

// Node 3 has never had the queue, so only node 2 knows that it exists.
TEST(NodeTest, WipedNodeDoesNotDeclareAnEmptyQueueInPlaceOfItsOwn) {
  TestCluster cluster(3);
  cluster.Stop(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 100).confirmed, 100u);
  cluster.Stop(1);
  cluster.Stop(2);
  cluster.Wipe(1);
  cluster.Start(1);
  cluster.Start(3);
  EXPECT_THAT(
      cluster[1].DeclareQueue(GroupId(kGroup), cluster.All(), {}, {.timeout = absl::Seconds(2)}),
      StatusIs(absl::StatusCode::kDeadlineExceeded, ::testing::HasSubstr("node 2 has not said")));
  EXPECT_TRUE(cluster[1].ListGroups().empty());
}

// The peers would ignore the heartbeats of an earlier incarnation.
TEST(NodeTest, WipedNodeRejoinsPeersThatKeepRunning) {
  TestCluster cluster(3);
  cluster.Stop(1);
  cluster.Start(1);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_TRUE(cluster.MakeLeader(2, kGroup));
  ASSERT_EQ(cluster.Publish(1, kGroup, 100).confirmed, 100u);
  for (int wipes = 0; wipes < 2; ++wipes) {
    const Incarnation before = cluster[1].identity().incarnation;
    cluster.Stop(1);
    cluster.Wipe(1);
    cluster.Start(1);
    ASSERT_GT(cluster[1].identity().incarnation, before);
    ASSERT_EQ(cluster.Publish(2, kGroup, 1).confirmed, 1u);
    EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  }
}

// A wiped node then repeats its incarnation, and the ids of its sessions.
TestClusterOptions WithRepeatedIncarnations() {
  TestClusterOptions options;
  options.configure = [](NodeConfig& config) { config.is_id_new = true; };
  return options;
}

TEST(NodeTest, WipedNodeLosesNoMessageThatItPublishes) {
  TestCluster cluster(3, WithRepeatedIncarnations());
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_TRUE(cluster.MakeLeader(2, kGroup));
  ASSERT_EQ(cluster.Publish(1, kGroup, 100).confirmed, 100u);
  cluster.Stop(1);
  cluster.Wipe(1);
  cluster.Start(1);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 100).confirmed, 100u);
  EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  EXPECT_THAT(cluster.Ready(2, kGroup), ::warren::testing::IsOkAndHolds(200u));
}

// Publishes one message in a session that it never closes.
class OneMessage final : public SessionListener {
 public:
  bool IsConfirmedOn(TestCluster& cluster, uint64_t node) {
    cluster[node].Do(cluster[node].ShardOfGroup(GroupId(kGroup)), [&](Shard& shard) {
      Session* const session = shard.OpenSession({}, GroupId(kGroup), cluster.All(), this);
      session->Publish({}, base::BytesChain(base::Bytes::Copy("content")));
    });
    return is_confirmed_.Wait();
  }
  void OnPublished(std::span<const PublishOutcome> outcomes) override {
    is_confirmed_.Callback()(outcomes.front().kind == PublishOutcome::Kind::kConfirmed);
  }
  void OnDelivered(ConsumerNumber, std::span<const DeliveredMessage>) override {}
  void OnConsumer(ConsumerNumber, queue::ConsumerEventKind) override {}
  void OnLost(ConsumerNumber, queue::KeyRange) override {}
  void OnGet(const GetOutcome&) override {}
  void OnRoom() override {}
  void OnEnded(const absl::Status&) override { is_confirmed_.Callback()(false); }

 private:
  base::Awaited<bool> is_confirmed_;
};

// The new session has the id of the open one. Its message was confirmed as a repetition.
TEST(NodeTest, WipedNodeGetsNoConfirmOfItsEarlierSession) {
  OneMessage before;
  OneMessage after;
  TestCluster cluster(3, WithRepeatedIncarnations());
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_TRUE(cluster.MakeLeader(2, kGroup));
  ASSERT_TRUE(before.IsConfirmedOn(cluster, 1));
  cluster.Stop(1);
  cluster.Wipe(1);
  cluster.Start(1);
  const uint64_t confirmed = after.IsConfirmedOn(cluster, 1) ? 2 : 1;
  EXPECT_THAT(cluster.Ready(2, kGroup), ::warren::testing::IsOkAndHolds(confirmed));
}

// An amnesiac would need the answer of node 5 before it could vote.
TEST(NodeTest, RunningNodeThatMissesTheCreationOfAGroupVotes) {
  TestCluster cluster(5);
  cluster.Stop(5);
  const GroupId group(kGroup);
  GroupSpec spec;
  spec.group = group;
  spec.kind = GroupKind::kQueue;
  for (const NodeId node : cluster.All()) spec.voters.Insert(node);
  spec.state = QueueReplica::InitialState({});
  const ShardNo owner = cluster[4].ShardOfGroup(group);
  cluster[4].Do(owner, [group](Shard& shard) { shard.SetFirstNewGroup(group); });
  for (const uint64_t node : {1u, 2u, 3u}) {
    cluster[node].Do(owner,
                     [&spec](Shard& shard) { EXPECT_THAT(shard.CreateGroup(spec), IsOk()); });
  }
  std::optional<raft::HardState> state;
  ASSERT_TRUE(TestCluster::Await([&] {
    cluster[4].Do(owner, [&](Shard& shard) {
      if (const Group* const found = shard.Find(group))
        state = found->core()->GetStatus().hard_state;
    });
    return state.has_value();
  }));
  EXPECT_FALSE(state->amnesiac);
}

TEST(NodeTest, OperatorEndsADeadlockOfAmnesiacs) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_TRUE(cluster.MakeLeader(1, kGroup));
  ASSERT_EQ(cluster.Publish(1, kGroup, 100).confirmed, 100u);
  ASSERT_TRUE(cluster.WaitUntilAlike(kGroup));
  const auto resume_voting = [&cluster](uint64_t node) {
    size_t resumed = 0;
    cluster[node].Do(cluster[node].ShardOfGroup(GroupId(kGroup)),
                     [&resumed](Shard& shard) { resumed = shard.ResumeVoting(); });
    return resumed > 0;
  };
  for (const uint64_t node : {1u, 2u, 3u}) cluster.Stop(node);
  for (const uint64_t node : {2u, 3u}) cluster.LoseLog(node);
  for (const uint64_t node : {1u, 2u, 3u}) cluster.Start(node);
  for (const uint64_t node : {2u, 3u}) {  // Each creates its own amnesiac.
    EXPECT_THAT(cluster[node].DeclareQueue(GroupId(kGroup), cluster.All(), {},
                                           {.timeout = absl::Seconds(3)}),
                StatusIs(absl::StatusCode::kDeadlineExceeded));
  }
  EXPECT_FALSE(resume_voting(1));
  ASSERT_TRUE(TestCluster::Await([&] { return resume_voting(2); })) << cluster.Describe(kGroup);
  EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  EXPECT_THAT(cluster.Ready(3, kGroup), ::warren::testing::IsOkAndHolds(100u));
}

// Node 3 stays an amnesiac, because node 5 never answers it.
TEST(NodeTest, OperatorCanHelpALeaderThatNeedsAnAmnesiac) {
  TestCluster cluster(5);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_TRUE(cluster.MakeLeader(1, kGroup));
  for (const uint64_t node : {3u, 5u}) cluster.Stop(node);
  cluster.LoseLog(3);
  cluster.Start(3);
  ASSERT_EQ(cluster.Publish(3, kGroup, 100).confirmed, 100u);
  cluster.Stop(4);
  queue::QueueConfig limited;
  limited.max_length = 1000;
  EXPECT_THAT(cluster[1].DeclareQueue(GroupId(kGroup), cluster.All(), limited,
                                      {.timeout = absl::Seconds(2)}),
              StatusIs(absl::StatusCode::kDeadlineExceeded));
  size_t resumed = 0;
  ASSERT_TRUE(TestCluster::Await([&] {
    cluster[3].Do(cluster[3].ShardOfGroup(GroupId(kGroup)),
                  [&resumed](Shard& shard) { resumed = shard.ResumeVoting(); });
    return resumed > 0;
  })) << cluster.Describe(kGroup);
  EXPECT_THAT(cluster.Ready(3, kGroup), ::warren::testing::IsOkAndHolds(100u));
}

}  // namespace
}  // namespace warren::replication::node_amnesia_test
