#include "replication/node.h"

#include <atomic>
#include <optional>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/threads/awaited.h"
#include "base/threads/notification.h"
#include "replication/host/group_spec.h"
#include "replication/session/queue_replica.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

using ::testing::AnyOf;
using ::testing::HasSubstr;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr uint64_t kGroup = 7;

TEST(NodeTest, SingleMemberQueueKeepsConfirmedMessages) {
  TestCluster cluster(1);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  EXPECT_EQ(cluster.Publish(1, kGroup, 1000).confirmed, 1000u);
  cluster.Stop(1);
  cluster.Start(1);
  EXPECT_THAT(cluster.Ready(1, kGroup), ::warren::testing::IsOkAndHolds(1000u));
  EXPECT_EQ(cluster.Drain(1, kGroup, 1000).seen.size(), 1000u);
  EXPECT_THAT(cluster.Ready(1, kGroup), ::warren::testing::IsOkAndHolds(0u));
}

TEST(NodeTest, ThreeNodesReplicateAQueue) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  for (uint64_t node = 1; node <= 3; ++node) {
    EXPECT_EQ(cluster.Publish(node, kGroup, 500).confirmed, 500u) << node;
  }
  EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  EXPECT_THAT(cluster.Ready(2, kGroup), ::warren::testing::IsOkAndHolds(1500u));
  const Drainer::Result drained = cluster.Drain(3, kGroup, 500);
  EXPECT_EQ(drained.seen.size(), 500u);
}

class EventCounter final : public base::LogSink {
 public:
  explicit EventCounter(std::string event) : event_(std::move(event)) {}
  void Write(const base::LogRecord& record) override {
    if (record.event == event_) ++count;
  }
  std::atomic<int> count = 0;

 private:
  const std::string event_;
};

// The node used to hold a lease alone until it learned of its peers.
TEST(NodeTest, PeersAreKnownFromTheStart) {
  EventCounter leases("node.lease_held");
  TestCluster cluster(3, {.configure = {}, .platform = {}, .sink = &leases});
  for (uint64_t node = 1; node <= 3; ++node) cluster.Stop(node);
  leases.count = 0;
  cluster.Start(1);
  EXPECT_TRUE(TestCluster::Await([&] { return cluster[1].Reachability().size() == 3; }));
  EXPECT_EQ(leases.count, 0);
}

TEST(NodeTest, NotesArriveAtTheirShard) {
  TestCluster cluster(2);
  std::atomic<int> taken = 0;
  cluster[2].Do(1, [&](Shard& shard) {
    shard.SetNoteTaker([&](NodeId from, const base::Bytes& note) {
      if (from == NodeId(1) && note == "for you") ++taken;
    });
  });
  const auto send = [&](uint64_t to) {
    bool sent = false;
    cluster[1].Do(0, [&](Shard& shard) {
      sent = shard.SendNote(NodeId(to), 1, base::BytesChain(base::Bytes::Copy("for you")));
    });
    return sent;
  };
  EXPECT_TRUE(TestCluster::Await([&] { return send(2); }));
  EXPECT_TRUE(TestCluster::Await([&] { return taken == 1; }));
  EXPECT_FALSE(send(3));
}

class DeliveryCounter final : public SessionListener {
 public:
  void Start(Shard& shard, const std::vector<NodeId>& members) {
    session_ = shard.OpenSession({}, GroupId(kGroup), members, this);
    session_->AttachConsumer(ConsumerNumber(1), {.prefetch = 10});
  }
  int delivered() const { return delivered_; }

  void OnPublished(std::span<const PublishOutcome>) override {}
  void OnDelivered(ConsumerNumber, std::span<const DeliveredMessage> messages) override {
    delivered_ += static_cast<int>(messages.size());
  }
  void OnConsumer(ConsumerNumber, queue::ConsumerEventKind) override {}
  void OnLost(ConsumerNumber, queue::KeyRange) override {}
  void OnGet(const GetOutcome&) override {}
  void OnRoom() override {}
  void OnEnded(const absl::Status&) override {}

 private:
  Session* session_ = nullptr;
  std::atomic<int> delivered_ = 0;
};

// A session noticed a lost delivery only when the next one arrived, so the consumer could wait
// forever.
TEST(NodeTest, DeliveryToABlockedShardIsRepeated) {
  constexpr size_t kMailboxItems = 100;
  EventCounter drops("shard.overloaded");
  TestCluster cluster(
      2, {.configure = [](NodeConfig& node) { node.host.mailbox_items_max = kMailboxItems; },
          .platform = {},
          .sink = &drops});
  const std::vector<NodeId> members = {NodeId(1)};
  ASSERT_THAT(cluster.Declare(kGroup, {}, members), IsOk());
  DeliveryCounter consumer;
  cluster[2].Do(0, [&](Shard& shard) { consumer.Start(shard, members); });
  ASSERT_EQ(cluster.Publish(1, kGroup, 1).confirmed, 1u);
  ASSERT_TRUE(TestCluster::Await([&] { return consumer.delivered() == 1; }));

  base::Notification is_blocked;
  base::Notification may_continue;
  cluster[2].Post(0, [&](Shard&) {
    is_blocked.Notify();
    EXPECT_TRUE(may_continue.WaitFor(absl::Minutes(1)));
  });
  ASSERT_TRUE(is_blocked.WaitFor(absl::Minutes(1)));
  for (size_t i = 0; i < kMailboxItems; ++i) cluster[2].Post(0, [](Shard&) {});
  EXPECT_EQ(cluster.Publish(1, kGroup, 1).confirmed, 1u);
  EXPECT_TRUE(TestCluster::Await([&] { return drops.count > 0; }));
  may_continue.Notify();
  EXPECT_TRUE(TestCluster::Await([&] { return consumer.delivered() == 2; }));
}

TEST(NodeTest, StoppedLeaderIsReplacedWithoutLosses) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 300).confirmed, 300u);
  const uint64_t leader = cluster.LeaderOf(kGroup);
  ASSERT_NE(leader, 0u);
  cluster.Stop(leader);
  const uint64_t other = leader == 1 ? 2 : 1;
  EXPECT_THAT(cluster.Ready(other, kGroup), ::warren::testing::IsOkAndHolds(300u));
  EXPECT_EQ(cluster.Drain(other, kGroup, 300).seen.size(), 300u);
  cluster.Start(leader);
  EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
}

TEST(NodeTest, OnlyAnElectionAfterALostLeaderIsCounted) {
  TestCluster cluster(3);
  const auto elections = [&cluster](uint64_t node) {
    uint64_t count = 0;
    cluster[node].Do(cluster[node].ShardOfGroup(GroupId(kGroup)),
                     [&](Shard& shard) { count = shard.elections(); });
    return count;
  };
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_TRUE(cluster.MakeLeader(2, kGroup));
  ASSERT_TRUE(cluster.MakeLeader(1, kGroup));
  ASSERT_EQ(cluster.Publish(1, kGroup, 1).confirmed, 1u);
  ASSERT_TRUE(cluster.WaitUntilAlike(kGroup));
  EXPECT_EQ(elections(1) + elections(2) + elections(3), 0u);
  cluster.Stop(1);
  EXPECT_THAT(cluster.Ready(2, kGroup), ::warren::testing::IsOkAndHolds(1u));
  EXPECT_GE(elections(2) + elections(3), 1u);
}

TEST(NodeTest, ReturningNodeCatchesUp) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  const uint64_t leader = cluster.LeaderOf(kGroup);
  const uint64_t away = leader % 3 + 1;
  cluster.Stop(away);
  // More than a snapshot contains, so that a part is transferred by an installation.
  EXPECT_EQ(cluster.Publish(leader, kGroup, 20'000, 1000, 2000).confirmed, 20'000u);
  cluster.Start(away);
  EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  cluster.Stop(leader);
  EXPECT_THAT(cluster.Ready(away, kGroup), ::warren::testing::IsOkAndHolds(20'000u));
  EXPECT_EQ(cluster.Drain(away, kGroup, 20'000).seen.size(), 20'000u);
}

// The log would refuse such a snapshot. So it is not written, and the group continues with its log.
TEST(NodeTest, OversizedSnapshotIsHarmless) {
  TestCluster cluster(1, {.configure =
                              [](NodeConfig& config) {
                                config.host.group.state_bytes_max = 1;
                                config.host.group.snapshot_entries = 2;
                              },
                          .platform = {}});
  ASSERT_THAT(cluster.Declare(7), IsOk());
  EXPECT_EQ(cluster.Publish(1, 7, 500).confirmed, 500u);
  cluster.Stop(1);
  cluster.Start(1);
  EXPECT_EQ(cluster.Publish(1, 7, 500).confirmed, 500u);
  EXPECT_EQ(*cluster.Ready(1, 7), 1000u);
}

TEST(NodeTest, AllNodesMayRestartAtOnce) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_EQ(cluster.Publish(2, kGroup, 1000).confirmed, 1000u);
  for (uint64_t node = 1; node <= 3; ++node) cluster.Stop(node);
  for (uint64_t node = 1; node <= 3; ++node) cluster.Start(node);
  EXPECT_EQ(cluster.Drain(3, kGroup, 1000).seen.size(), 1000u);
}

TEST(NodeTest, RemovedQueueStaysRemoved) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 100).confirmed, 100u);
  ASSERT_THAT(cluster[1].DeleteQueue(GroupId(kGroup), cluster.All()), IsOk());
  EXPECT_THAT(cluster[2].DeleteQueue(GroupId(kGroup), cluster.All(), absl::Seconds(5)),
              StatusIs(absl::StatusCode::kNotFound));
  for (uint64_t node = 1; node <= 3; ++node) cluster.Stop(node);
  for (uint64_t node = 1; node <= 3; ++node) cluster.Start(node);
  // NOT_FOUND from a node that knows the removal, or the other error after the others have learned
  // of it.
  EXPECT_THAT(cluster.Declare(kGroup).code(),
              AnyOf(absl::StatusCode::kFailedPrecondition, absl::StatusCode::kNotFound));
}

TEST(NodeTest, DeclarationMayBeRepeated) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 10).confirmed, 10u);
  EXPECT_THAT(cluster.Declare(kGroup), IsOk());
  EXPECT_THAT(cluster.Ready(1, kGroup), ::warren::testing::IsOkAndHolds(10u));
}

TEST(NodeTest, IsolatedLeaderIsReplaced) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 100).confirmed, 100u);
  const uint64_t leader = cluster.LeaderOf(kGroup);
  for (uint64_t node = 1; node <= 3; ++node) {
    if (node == leader) continue;
    cluster.hub().Cut(NodeId(leader), NodeId(node));
    cluster.hub().Cut(NodeId(node), NodeId(leader));
  }
  const uint64_t other = leader % 3 + 1;
  EXPECT_EQ(cluster.Publish(other, kGroup, 100).confirmed, 100u);
  for (uint64_t node = 1; node <= 3; ++node) {
    if (node == leader) continue;
    cluster.hub().Heal(NodeId(leader), NodeId(node));
    cluster.hub().Heal(NodeId(node), NodeId(leader));
  }
  EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  EXPECT_THAT(cluster.Ready(leader, kGroup), ::warren::testing::IsOkAndHolds(200u));
}

// Without node 2, no leader could be elected: node 3 has no replica, and only a leader creates one.
TEST(NodeTest, VoterStaysWhileAnotherOneHasNoReplica) {
  TestCluster cluster(3);
  cluster.Stop(3);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  ASSERT_TRUE(cluster.MakeLeader(1, kGroup));
  const auto remove_second = [&] {
    raft::Outcome outcome = raft::Outcome::kNotLeader;
    cluster[1].Do(cluster[1].ShardOfGroup(GroupId(kGroup)), [&](Shard& shard) {
      outcome = shard.Find(GroupId(kGroup))->RemoveMember(NodeId(2)).outcome;
    });
    return outcome;
  };
  ASSERT_EQ(cluster.Publish(1, kGroup, 10).confirmed, 10u);
  EXPECT_EQ(remove_second(), raft::Outcome::kRefused);
  cluster.Start(3);
  EXPECT_TRUE(TestCluster::Await([&] { return remove_second() == raft::Outcome::kDone; }));
  EXPECT_EQ(cluster.Publish(1, kGroup, 10).confirmed, 10u);
}

TEST(NodeTest, NewMemberIsALearnerBeforeItReplacesAnother) {
  TestCluster cluster(4);
  ASSERT_THAT(cluster.Declare(kGroup, {}, {NodeId(1), NodeId(2), NodeId(3)}), IsOk());
  ASSERT_EQ(cluster.Publish(1, kGroup, 2000).confirmed, 2000u);
  const uint64_t leader = cluster.LeaderOf(kGroup);
  const uint64_t leaves = leader % 3 + 1;
  const uint64_t stays = 6 - leader - leaves;
  Node& node = cluster[leader];
  const auto at_leader = [&](auto&& task) {
    node.Do(node.ShardOfGroup(GroupId(kGroup)),
            [&](Shard& shard) { task(*shard.Find(GroupId(kGroup))); });
  };
  at_leader(
      [](Group& group) { EXPECT_EQ(group.AddMember(NodeId(4)).outcome, raft::Outcome::kDone); });
  const auto members = [&] {
    raft::Membership membership;
    at_leader([&](Group& group) { membership = group.core()->membership(); });
    return membership;
  };
  EXPECT_TRUE(TestCluster::Await([&] { return members().IsVoter(NodeId(4)); }))
      << cluster.Describe(kGroup);
  at_leader([&](Group& group) {
    EXPECT_EQ(group.RemoveMember(NodeId(leaves)).outcome, raft::Outcome::kDone);
  });
  EXPECT_TRUE(TestCluster::Await([&] { return !members().Contains(NodeId(leaves)); }))
      << cluster.Describe(kGroup);
  cluster.Stop(leaves);
  EXPECT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  cluster.Stop(stays);
  EXPECT_EQ(cluster.Drain(4, kGroup, 2000).seen.size(), 2000u);
}

TEST(NodeTest, FollowersRememberAPromotionThatIsTheLastEntry) {
  TestCluster cluster(3);
  ASSERT_THAT(cluster.Declare(kGroup, {}, {NodeId(1), NodeId(2)}), IsOk());
  ASSERT_TRUE(cluster.MakeLeader(1, kGroup));
  const auto at_leader = [&](auto&& task) {
    cluster[1].Do(cluster[1].ShardOfGroup(GroupId(kGroup)),
                  [&](Shard& shard) { task(*shard.Find(GroupId(kGroup))); });
  };
  ASSERT_TRUE(TestCluster::Await([&] {
    bool votes = false;
    at_leader([&](Group& group) {
      votes = group.core()->membership().IsVoter(NodeId(3));
      if (!group.core()->membership().Contains(NodeId(3))) group.AddMember(NodeId(3));
    });
    return votes;
  }));
  ASSERT_TRUE(cluster.WaitUntilAlike(kGroup)) << cluster.Describe(kGroup);
  for (uint64_t node = 3; node >= 1; --node) cluster.Stop(node);
  cluster.Start(2);
  cluster.Start(3);
  EXPECT_NE(cluster.LeaderOf(kGroup), 0u) << cluster.Describe(kGroup);
}

TEST(NodeTest, LearnerIsNotPromotedIfThereAreEnoughVoters) {
  TestCluster cluster(4);
  ASSERT_THAT(cluster.Declare(kGroup, {}, {NodeId(1), NodeId(2), NodeId(3)}), IsOk());
  Node& node = cluster[cluster.LeaderOf(kGroup)];
  const auto add = [&](size_t voters_max) {
    node.Do(node.ShardOfGroup(GroupId(kGroup)),
            [&](Shard& shard) { shard.Find(GroupId(kGroup))->AddMember(NodeId(4), voters_max); });
  };
  const auto fourth = [&] {
    std::optional<raft::PeerStatus> status;
    node.Do(node.ShardOfGroup(GroupId(kGroup)), [&](Shard& shard) {
      const raft::Status now = shard.Find(GroupId(kGroup))->core()->GetStatus();
      for (const raft::PeerStatus& peer : now.peers) {
        if (peer.node == NodeId(4)) status = peer;
      }
    });
    return status;
  };
  add(3);
  EXPECT_TRUE(TestCluster::Await([&] {
    const auto status = fourth();
    return status && status->progress.match > raft::Index() && !status->progress.amnesiac;
  }));
  EXPECT_TRUE(fourth()->progress.learner);
  add(4);
  EXPECT_EQ(cluster.Publish(1, kGroup, 1).confirmed, 1u);
  EXPECT_TRUE(TestCluster::Await([&] { return !fourth()->progress.learner; }));
}

TEST(NodeTest, ConfigurationErrorsAreReportedTogether) {
  NodeConfig config;
  config.liveness.suspect_after = absl::Milliseconds(1);
  const auto node = Node::Open(std::move(config), {});
  EXPECT_THAT(node.status(), StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("directory")));
  EXPECT_THAT(node.status().message(), HasSubstr("suspect_after"));
}

TEST(NodeTest, DirectoryInUseIsRefused) {
  TestCluster cluster(1);
  NodeConfig config;
  config.directory = cluster.DirectoryOf(1);
  config.cluster = "test";
  config.name = "node-1";
  EXPECT_THAT(Node::Open(std::move(config), {}).status(),
              StatusIs(absl::StatusCode::kFailedPrecondition));
}

}  // namespace
}  // namespace warren::replication
