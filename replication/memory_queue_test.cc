// Queues whose log is in memory.
#include <functional>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/node.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::replication::memory_queue_test {
namespace {

using ::testing::HasSubstr;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr uint64_t kGroup = 7;
constexpr uint64_t kDurable = 8;

class MemoryQueueTest : public ::testing::Test {
 protected:
  absl::Status DeclareInMemory(std::vector<NodeId> members = {NodeId(1)}) {
    return cluster_.Declare(kGroup, {}, std::move(members), Durability::kInMemory);
  }
  raft::StepResult AtGroup(const std::function<raft::StepResult(Group&)>& change) {
    raft::StepResult result;
    Node& node = cluster_[1];
    node.Do(node.ShardOfGroup(GroupId(kGroup)),
            [&](Shard& shard) { result = change(*shard.Find(GroupId(kGroup))); });
    return result;
  }

  TestCluster cluster_{1};
};

TEST_F(MemoryQueueTest, WorksWithoutTheDisk) {
  const log::LogStats before = cluster_[1].LogStatistics();
  ASSERT_THAT(DeclareInMemory(), IsOk());
  EXPECT_EQ(cluster_.Publish(1, kGroup, 2000, 1000).confirmed, 2000u);
  EXPECT_THAT(cluster_.Ready(1, kGroup), ::warren::testing::IsOkAndHolds(2000u));
  const log::LogStats full = cluster_[1].LogStatistics();
  EXPECT_EQ(full.memory_groups, 1u);
  EXPECT_GT(full.memory_bytes, 2'000'000u);
  EXPECT_EQ(cluster_.Drain(1, kGroup, 2000).seen.size(), 2000u);
  EXPECT_THAT(cluster_.Ready(1, kGroup), ::warren::testing::IsOkAndHolds(0u));
  const log::LogStats after = cluster_[1].LogStatistics();
  EXPECT_EQ(after.user_bytes, before.user_bytes);
  EXPECT_EQ(after.groups, before.groups);
  EXPECT_LT(after.bytes_written - before.bytes_written, 65'536u)
      << "only the queue's id, and empty frames";
  ASSERT_THAT(cluster_.Declare(kDurable), IsOk());
  EXPECT_EQ(cluster_.Publish(1, kDurable, 10, 1000).confirmed, 10u);
  EXPECT_GT(cluster_[1].LogStatistics().user_bytes, before.user_bytes + 10'000);
}

TEST_F(MemoryQueueTest, FreesItsMemory) {
  ASSERT_THAT(DeclareInMemory(), IsOk());
  for (int round = 0; round < 5; ++round) {
    ASSERT_EQ(cluster_.Publish(1, kGroup, 3000, 1000).confirmed, 3000u);
    ASSERT_EQ(cluster_.Drain(1, kGroup, 3000).seen.size(), 3000u);
  }
  // Of 15 MB.
  EXPECT_TRUE(TestCluster::Await([&] {
    return cluster_[1].LogStatistics().memory_bytes < 1'000'000;
  })) << cluster_[1].LogStatistics().memory_bytes;
  EXPECT_EQ(cluster_.Publish(1, kGroup, 10).confirmed, 10u);
  EXPECT_EQ(cluster_.Drain(1, kGroup, 10).seen.size(), 10u);
}

TEST_F(MemoryQueueTest, RemovalIsPermanent) {
  ASSERT_THAT(DeclareInMemory(), IsOk());
  ASSERT_EQ(cluster_.Publish(1, kGroup, 100).confirmed, 100u);
  ASSERT_THAT(cluster_[1].DeleteQueue(GroupId(kGroup), cluster_.All()), IsOk());
  EXPECT_TRUE(TestCluster::Await([&] { return cluster_[1].LogStatistics().memory_groups == 0; }));
  EXPECT_EQ(cluster_[1].LogStatistics().memory_bytes, 0u);
  for (int life = 0; life < 2; ++life) {
    EXPECT_THAT(cluster_.Ready(1, kGroup), StatusIs(absl::StatusCode::kNotFound)) << life;
    EXPECT_THAT(DeclareInMemory(), StatusIs(absl::StatusCode::kFailedPrecondition)) << life;
    EXPECT_THAT(cluster_.Declare(kGroup), StatusIs(absl::StatusCode::kFailedPrecondition)) << life;
    cluster_.Stop(1);
    cluster_.Start(1);
  }
}

TEST_F(MemoryQueueTest, EndsWithItsNode) {
  ASSERT_THAT(DeclareInMemory(), IsOk());
  ASSERT_THAT(cluster_.Declare(kDurable), IsOk());
  ASSERT_EQ(cluster_.Publish(1, kGroup, 100).confirmed, 100u);
  ASSERT_EQ(cluster_.Publish(1, kDurable, 200).confirmed, 200u);
  cluster_.Stop(1);
  cluster_.Start(1);
  EXPECT_THAT(cluster_.Ready(1, kGroup), StatusIs(absl::StatusCode::kNotFound));
  EXPECT_EQ(cluster_.Publish(1, kGroup, 1).confirmed, 0u)
      << "the session learns that the queue is gone";
  EXPECT_THAT(cluster_[1].DeleteQueue(GroupId(kGroup), cluster_.All()),
              StatusIs(absl::StatusCode::kNotFound));
  EXPECT_THAT(DeclareInMemory(), StatusIs(absl::StatusCode::kFailedPrecondition));
  EXPECT_EQ(cluster_[1].ListGroups().size(), 1u);
  EXPECT_EQ(cluster_.Drain(1, kDurable, 200).seen.size(), 200u);
}

TEST_F(MemoryQueueTest, HasOneMember) {
  EXPECT_THAT(DeclareInMemory({NodeId(1), NodeId(2), NodeId(3)}),
              StatusIs(absl::StatusCode::kInvalidArgument,
                       HasSubstr("a group in memory has exactly one member, not 3")));
  ASSERT_THAT(DeclareInMemory(), IsOk());
  ASSERT_EQ(cluster_.Publish(1, kGroup, 1).confirmed, 1u);
  EXPECT_EQ(AtGroup([](Group& group) { return group.AddMember(NodeId(2)); }).outcome,
            raft::Outcome::kRefused);
  EXPECT_EQ(AtGroup([](Group& group) { return group.RemoveMember(NodeId(1)); }).outcome,
            raft::Outcome::kRefused);
  EXPECT_EQ(cluster_[1].ListGroups().front().durability, Durability::kInMemory);
}

TEST_F(MemoryQueueTest, KeepsItsDurability) {
  ASSERT_THAT(DeclareInMemory(), IsOk());
  ASSERT_THAT(cluster_.Declare(kDurable), IsOk());
  EXPECT_THAT(DeclareInMemory(), IsOk());
  EXPECT_THAT(cluster_.Declare(kGroup),
              StatusIs(absl::StatusCode::kFailedPrecondition,
                       HasSubstr("already exists on this node, in memory")));
  EXPECT_THAT(cluster_.Declare(kDurable, {}, {}, Durability::kInMemory),
              StatusIs(absl::StatusCode::kFailedPrecondition,
                       HasSubstr("already exists on this node, on disk")));
}

TEST(NodeTest, MemoryQueueMovesToTheDiskWithItsBacklog) {
  TestCluster cluster(1);
  ASSERT_THAT(cluster.Declare(kGroup, {}, {NodeId(1)}, Durability::kInMemory), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 10'000, 1000).confirmed, 10'000u);  // Beyond a snapshot.
  const auto move = [&cluster] {
    bool is_done = false;
    cluster[1].Do(cluster[1].ShardOfGroup(GroupId(kGroup)),
                  [&](Shard& shard) { is_done = shard.Find(GroupId(kGroup))->MoveToDisk(); });
    return is_done;
  };
  EXPECT_FALSE(move());
  ASSERT_TRUE(TestCluster::Await(move));
  EXPECT_EQ(cluster[1].LogStatistics().memory_bytes, 0u);
  ASSERT_THAT(cluster.Declare(kDurable), IsOk());
  ASSERT_EQ(cluster.Publish(1, kDurable, 1).confirmed, 1u);  // Earlier writes are durable now.
  cluster.Stop(1);
  cluster.Start(1);
  EXPECT_EQ(cluster.Drain(1, kGroup, 10'000).seen.size(), 10'000u);
}

TEST(NodeTest, MemoryQueueIsUsableFromAllNodes) {
  TestCluster cluster(2);
  ASSERT_THAT(cluster.Declare(kGroup, {}, {NodeId(2)}, Durability::kInMemory), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 500).confirmed, 500u);
  EXPECT_EQ(cluster.Drain(1, kGroup, 500).seen.size(), 500u);
  cluster.Stop(2);
  cluster.Start(2);
  EXPECT_THAT(cluster.Ready(1, kGroup), StatusIs(absl::StatusCode::kNotFound));
}

}  // namespace
}  // namespace warren::replication::memory_queue_test
