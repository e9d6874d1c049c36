#include "broker/catalog/replicas/replica_reconciler.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "gtest/gtest.h"

#include "replication/session/queue_replica.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::broker {
namespace {

using replication::Group;
using replication::GroupId;
using replication::NodeId;
using replication::Shard;
using replication::TestCluster;

constexpr NodeId kFirst(1), kSecond(2), kThird(3);

// Replaces the catalog.
class WantedQueues {
 public:
  void Set(GroupId group, std::vector<NodeId> members) {
    auto queue = std::make_shared<cluster::Queue>();
    queue->group = group;
    queue->type = cluster::QueueType::kQuorum;
    queue->members = std::move(members);
    queues_[group] = std::move(queue);
  }
  ReplicaReconciler::FindFn Find() {
    return [this](GroupId group) {
      const auto found = queues_.find(group);
      return found == queues_.end() ? nullptr : found->second;
    };
  }

 private:
  absl::btree_map<GroupId, std::shared_ptr<const cluster::Queue>> queues_;
};

// One more than are checked per second, on one shard of one node.
class ManyGroupsTest : public ::testing::Test {
 protected:
  ManyGroupsTest() : cluster_(1) {
    for (GroupId id = cluster::kFirstQueueGroup; ids_.size() <= ReplicaReconciler::kInTurnMax;
         id = GroupId(id.value() + 1)) {
      if (node().ShardOfGroup(id) == 0) ids_.push_back(id);
    }
    node().Do(0, [this](Shard& shard) {
      for (const GroupId id : ids_) {
        replication::GroupSpec spec;
        spec.group = id;
        spec.kind = replication::GroupKind::kQueue;
        spec.voters.Insert(kFirst);
        spec.state = replication::QueueReplica::InitialState({});
        WARREN_EXPECT_OK(shard.CreateGroup(spec));
        wanted_.Set(id, {kFirst});
      }
      steward_ = std::make_unique<ReplicaReconciler>(&shard, wanted_.Find(),
                                                     [] { return replication::Matrix(); });
    });
    EXPECT_TRUE(TestCluster::Await([this] { return Count(&Group::leads) == ids_.size(); }));
  }

  replication::Node& node() { return cluster_[1]; }
  template <typename Is>
  size_t Count(Is is) {
    size_t count = 0;
    node().Do(0, [&](Shard& shard) {
      for (const GroupId id : ids_) count += std::invoke(is, *shard.Find(id)) ? 1 : 0;
    });
    return count;
  }
  void Tick() {
    node().Do(0, [this](Shard&) { steward_->Tick(); });
  }
  bool AwaitMember(GroupId id, NodeId member) {
    return TestCluster::Await([&] {
      bool is_one = false;
      node().Do(0, [&](Shard& shard) { is_one = shard.Find(id)->Members().Contains(member); });
      return is_one;
    });
  }

  TestCluster cluster_;
  std::vector<GroupId> ids_;
  WantedQueues wanted_;
  std::unique_ptr<ReplicaReconciler> steward_;
};

TEST_F(ManyGroupsTest, UnreportedChangesAreFoundInTurn) {
  wanted_.Set(ids_.front(), {kFirst, kSecond});
  wanted_.Set(ids_.back(), {kFirst, kSecond});
  Tick();
  Tick();
  EXPECT_TRUE(AwaitMember(ids_.front(), kSecond));
  EXPECT_TRUE(AwaitMember(ids_.back(), kSecond));
}

TEST_F(ManyGroupsTest, IdleGroupsAreCheckedRarelyUntilARoleChanges) {
  node().Do(0, [this](Shard& shard) {
    size_t checks = 0;
    const auto find = [&checks](GroupId) {
      ++checks;
      return std::shared_ptr<const cluster::Queue>();
    };
    ReplicaReconciler reconciler(&shard, find, [] { return replication::Matrix(); });
    const size_t ticks_per_round = ids_.size() / ReplicaReconciler::kInTurnWhileIdleMax + 1;
    for (size_t tick = 0; tick < 2 * ticks_per_round; ++tick) reconciler.Tick();
    EXPECT_EQ(std::exchange(checks, 0), 2 * ids_.size());
    reconciler.Tick();
    reconciler.Tick();
    EXPECT_EQ(std::exchange(checks, 0), ids_.size());

    replication::GroupSpec spec;
    spec.group = GroupId(ids_.back().value() + 1);
    while (node().ShardOfGroup(spec.group) != 0) spec.group = GroupId(spec.group.value() + 1);
    spec.kind = replication::GroupKind::kQueue;
    spec.voters.Insert(kFirst);
    spec.state = replication::QueueReplica::InitialState({});
    WARREN_EXPECT_OK(shard.CreateGroup(spec));
    reconciler.Tick();
    EXPECT_EQ(checks, ReplicaReconciler::kInTurnMax);
  });
}

TEST_F(ManyGroupsTest, ChangedGroupsComeFirst) {
  for (const GroupId id : {ids_.front(), ids_.back()}) {
    wanted_.Set(id, {kFirst, kSecond});
    steward_->OnChanged(id);
  }
  Tick();
  EXPECT_TRUE(AwaitMember(ids_.front(), kSecond));
  EXPECT_TRUE(AwaitMember(ids_.back(), kSecond));
}

TEST(ReplicaReconcilerTest, PreferredLeaderLeadsAgainAfterAWhile) {
  TestCluster cluster(3);
  const GroupId id(cluster::kFirstQueueGroup.value() + 1);
  WARREN_ASSERT_OK(cluster.Declare(id.value()));
  ASSERT_TRUE(cluster.MakeLeader(1, id.value()));
  WantedQueues wanted;
  wanted.Set(id, {kSecond, kFirst, kThird});
  ASSERT_TRUE(TestCluster::Await([&] {
    bool trusts = false;
    cluster[1].Do(0, [&](Shard& shard) { trusts = shard.Trusts(kSecond); });
    return trusts;
  }));
  cluster[1].Do(cluster[1].ShardOfGroup(id), [&](Shard& shard) {
    ReplicaReconciler reconciler(&shard, wanted.Find(), [] { return replication::Matrix(); });
    const auto transferee = [&] { return shard.Find(id)->core()->GetStatus().transferee; };
    // From the view of this node, the preferred leader has just transferred the queue.
    for (uint32_t tick = 0; tick < ReplicaReconciler::kSteadyAfter; ++tick) reconciler.Tick();
    EXPECT_TRUE(transferee().IsNone());
    reconciler.Tick();
    EXPECT_EQ(transferee(), kSecond);
  });
}

// The third node is a member, is removed, and becomes a member again.
TEST(ReplicaReconcilerTest, ANodeThatIsNoMemberAnyMoreDeletesItsReplica) {
  TestCluster cluster(3);
  const GroupId id(cluster::kFirstQueueGroup.value() + 1);
  WARREN_ASSERT_OK(cluster.Declare(id.value()));
  ASSERT_TRUE(cluster.MakeLeader(1, id.value()));
  WantedQueues wanted;
  const auto tick = [&](uint64_t node) {
    bool is_here = false;
    cluster[node].Do(cluster[node].ShardOfGroup(id), [&](Shard& shard) {
      ReplicaReconciler reconciler(&shard, wanted.Find(), [] { return replication::Matrix(); });
      reconciler.Tick();
      is_here = shard.Find(id) != nullptr;
    });
    return is_here;
  };
  wanted.Set(id, {kFirst, kSecond});
  EXPECT_TRUE(tick(3)) << "the leader has not removed it yet";
  EXPECT_TRUE(TestCluster::Await([&] {
    tick(1);
    return !tick(3);
  }));
  EXPECT_TRUE(tick(2));
  cluster.Publish(1, id.value(), 10);
  wanted.Set(id, {kFirst, kSecond, kThird});
  EXPECT_TRUE(TestCluster::Await([&] {
    tick(1);
    return tick(3);
  }));
  EXPECT_TRUE(cluster.WaitUntilAlike(id.value()));
}

// The fourth node cannot become a voter while the third one is down.
TEST(ReplicaReconcilerTest, SeveralMembersAreAddedWhileAnotherIsDown) {
  TestCluster cluster(5);
  const GroupId id(cluster::kFirstQueueGroup.value() + 1);
  WARREN_ASSERT_OK(cluster.Declare(id.value(), {}, {kFirst, kSecond, kThird}));
  ASSERT_TRUE(cluster.MakeLeader(1, id.value()));
  cluster.Stop(3);
  WantedQueues wanted;
  wanted.Set(id, {kFirst, kSecond, kThird, NodeId(4), NodeId(5)});
  EXPECT_TRUE(TestCluster::Await([&] {
    bool has_both = false;
    cluster[1].Do(cluster[1].ShardOfGroup(id), [&](Shard& shard) {
      ReplicaReconciler reconciler(&shard, wanted.Find(), [] { return replication::Matrix(); });
      reconciler.Tick();
      const raft::NodeSet members = shard.Find(id)->Members();
      has_both = members.Contains(NodeId(4)) && members.Contains(NodeId(5));
    });
    return has_both;
  }));
}

TEST(ReplicaReconcilerTest, OneVoterBecomesThreeWithoutPassingThroughTwo) {
  TestCluster cluster(3);
  const GroupId id(cluster::kFirstQueueGroup.value() + 1);
  WARREN_ASSERT_OK(cluster.Declare(id.value(), {}, {kFirst}));
  ASSERT_TRUE(cluster.MakeLeader(1, id.value()));
  WantedQueues wanted;
  wanted.Set(id, {kFirst, kSecond, kThird});
  const auto tick = [&] {
    size_t voters = 0;
    cluster[1].Do(cluster[1].ShardOfGroup(id), [&](Shard& shard) {
      ReplicaReconciler reconciler(&shard, wanted.Find(), [] { return replication::Matrix(); });
      reconciler.Tick();
      voters = shard.Find(id)->core()->membership().voters.size();
    });
    return voters;
  };
  size_t voters = 1;
  ASSERT_TRUE(TestCluster::Await([&] { return (voters = tick()) > 1; }));
  EXPECT_EQ(voters, 3U);
}

TEST(ReplicaReconcilerTest, AQueueMovesAwayFromItsOnlyMemberWhileThatIsDrained) {
  TestCluster cluster(2);
  const GroupId id(cluster::kFirstQueueGroup.value() + 1);
  WARREN_ASSERT_OK(cluster.Declare(id.value(), {}, {kFirst}));
  ASSERT_TRUE(cluster.MakeLeader(1, id.value()));
  WantedQueues wanted;
  wanted.Set(id, {kSecond});
  const auto tick = [&](uint64_t node) {
    bool is_here = false;
    cluster[node].Do(cluster[node].ShardOfGroup(id), [&](Shard& shard) {
      ReplicaReconciler reconciler(&shard, wanted.Find(), [] { return replication::Matrix(); });
      reconciler.SetDrained({kFirst});
      reconciler.Tick();
      is_here = shard.Find(id) != nullptr;
    });
    return is_here;
  };
  EXPECT_TRUE(TestCluster::Await([&] {
    const bool is_at_first = tick(1);
    return tick(2) && !is_at_first;
  }));
}

// Returns the nodes that each node reaches.
replication::Matrix MatrixOf(const std::vector<std::vector<NodeId>>& reached) {
  replication::Matrix matrix;
  for (size_t i = 0; i < reached.size(); ++i) {
    replication::MatrixRow& row = matrix.emplace_back();
    row.observer = NodeId(i + 1);
    for (const NodeId node : reached[i])
      row.sees.push_back({.node = node, .reachable = true, .since = {}});
  }
  return matrix;
}

// The network between the second and the third node is cut. Clients of the third node cannot reach
// queues that the second one leads, so the first one must lead them until the network works again.
TEST(ReplicaReconcilerTest, GroupMovesToTheMemberThatReachesMoreNodes) {
  TestCluster cluster(3);
  const GroupId id(cluster::kFirstQueueGroup.value() + 1);
  WARREN_ASSERT_OK(cluster.Declare(id.value()));
  WantedQueues wanted;
  wanted.Set(id, {kSecond, kFirst, kThird});
  const replication::Matrix cut = MatrixOf({{kSecond, kThird}, {kFirst}, {kFirst}});
  const replication::Matrix whole =
      MatrixOf({{kSecond, kThird}, {kFirst, kThird}, {kFirst, kSecond}});
  const auto tick = [&](uint64_t node, const replication::Matrix& matrix, uint32_t ticks) {
    NodeId transferee;
    cluster[node].Do(cluster[node].ShardOfGroup(id), [&](Shard& shard) {
      ReplicaReconciler reconciler(&shard, wanted.Find(), [&matrix] { return matrix; });
      for (uint32_t i = 0; i < ticks; ++i) reconciler.Tick();
      transferee = shard.Find(id)->core()->GetStatus().transferee;
    });
    return transferee;
  };
  const auto trusts_all = [&](uint64_t node) {
    return TestCluster::Await([&] {
      bool trusts = false;
      cluster[node].Do(cluster[node].ShardOfGroup(id), [&](Shard& shard) {
        trusts = shard.Trusts(kFirst) && shard.Trusts(kSecond) && shard.Trusts(kThird);
      });
      return trusts;
    });
  };
  ASSERT_TRUE(cluster.MakeLeader(2, id.value()));
  ASSERT_TRUE(trusts_all(2));
  EXPECT_TRUE(tick(2, whole, ReplicaReconciler::kNarrowAfter).IsNone());
  EXPECT_TRUE(tick(2, cut, ReplicaReconciler::kNarrowAfter - 1).IsNone());
  EXPECT_EQ(tick(2, cut, ReplicaReconciler::kNarrowAfter), kFirst);

  // The preferred leader gets the queue back only when the network works.
  ASSERT_TRUE(cluster.MakeLeader(1, id.value()));
  ASSERT_TRUE(trusts_all(1));
  EXPECT_TRUE(tick(1, cut, 3 * ReplicaReconciler::kSteadyAfter).IsNone());
  EXPECT_EQ(tick(1, whole, ReplicaReconciler::kSteadyAfter + 1), kSecond);
}

}  // namespace
}  // namespace warren::broker
