// One catalog on three nodes.
#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <string>

#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/catalog/cluster_state_monitor.h"
#include "broker/catalog/testing/catalog_node.h"
#include "raft/codec.h"
#include "replication/session/queue_replica.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

class CatalogClusterTest : public ::testing::Test {
 protected:
  void SetUp() override {
    nodes_[0]->Start();
    const replication::PeerAddress first = nodes_[0]->address();
    Expect(nodes_[0]->Submit(cluster::PutMember{
        {.node = first.node, .name = first.name, .address = first.address, .zone = ""}}));
    nodes_[1]->Join(*nodes_[0]);
    nodes_[2]->Join(*nodes_[0]);
    ASSERT_TRUE(CatalogNode::Await([this] { return Voters() == 3; }));
  }

  static void Expect(const DirectoryResult<Changed>& result) {
    const auto* const error = std::get_if<amqp::ReplyError>(&result);
    EXPECT_EQ(error, nullptr) << error->text;
  }

  // Returns the members of the catalog's group according to its leader.
  size_t Voters() {
    size_t voters = 0;
    for (const auto& node : nodes_) {
      if (node == nullptr) continue;
      node->node().Do(node->host().shard(), [&](replication::Shard& shard) {
        const replication::Group* const group = shard.Find(kCatalogGroup);
        if (group != nullptr && group->leads()) voters = group->core()->membership().voters.size();
      });
    }
    return voters;
  }

  // Returns whether the catalog's leader has this number of voters, including itself.
  static bool IsFollowed(CatalogNode& node, cluster::GroupId id, size_t voters) {
    size_t now = 0;
    node.node().Do(node.node().ShardOfGroup(id), [&](replication::Shard& shard) {
      const replication::Group* const group = shard.Find(id);
      if (group == nullptr || !group->leads()) return;
      for (const raft::PeerStatus& peer : group->core()->GetStatus().peers) {
        const bool follows = peer.progress.state == raft::ProgressState::kReplicate;
        now += peer.node == shard.self() || (follows && !peer.progress.amnesiac) ? 1 : 0;
      }
    });
    return now == voters;
  }

  // Returns whether the node has a replica that has forgotten nothing.
  static bool MayVote(CatalogNode& node, cluster::GroupId id) {
    bool may_vote = false;
    node.node().Do(node.node().ShardOfGroup(id), [&](replication::Shard& shard) {
      const replication::Group* const group = shard.Find(id);
      may_vote = group != nullptr && group->core() != nullptr && !group->Members().empty() &&
                 !group->core()->GetStatus().hard_state.amnesiac;
    });
    return may_vote;
  }

  std::shared_ptr<const cluster::Queue> Declare(CatalogNode& node, cluster::DeclareQueue command) {
    const auto result = node.Declare(std::move(command));
    if (const auto* const error = std::get_if<amqp::ReplyError>(&result)) {
      ADD_FAILURE() << error->text;
      return nullptr;
    }
    return std::get<QueueDeclared>(result).queue;
  }
  static cluster::DeclareQueue Quorum(std::string name) {
    cluster::DeclareQueue command = QueueNamed(std::move(name));
    command.arguments.Set("x-queue-type", "quorum");
    return command;
  }

  replication::InProcessHub hub_;
  std::array<std::unique_ptr<CatalogNode>, 3> nodes_ = {std::make_unique<CatalogNode>(1, &hub_),
                                                        std::make_unique<CatalogNode>(2, &hub_),
                                                        std::make_unique<CatalogNode>(3, &hub_)};
};

// When the command is answered, the change is visible on all nodes.
TEST_F(CatalogClusterTest, ChangesAreVisibleOnAllNodes) {
  for (size_t i = 0; i < 20; ++i) {
    const std::string name = "x" + std::to_string(i);
    Expect(nodes_[i % 3]->Submit(ExchangeNamed(name)));
    for (const auto& node : nodes_) {
      EXPECT_NE(node->topology()->FindVhost("/")->FindExchange(name), nullptr) << i;
    }
  }
}

// After a node was removed, the other nodes ignore it. With two nodes, the remaining one would
// otherwise wait forever for the vote of the other.
TEST_F(CatalogClusterTest, LeavingNodeDoesNotVote) {
  // Sent to all nodes, since any of them may lead the catalog.
  for (const auto& node : nodes_) node->SetLeaver(nodes_[2]->address().node);
  Expect(nodes_[0]->Submit(ExchangeNamed("a pass")));
  EXPECT_TRUE(CatalogNode::Await([this] { return Voters() == 2; }));
  nodes_[0]->node().Do(nodes_[0]->host().shard(), [this](replication::Shard&) {
    EXPECT_THAT(nodes_[0]->host().catalog()->state().members(), SizeIs(3));
  });
  for (const auto& node : nodes_) node->SetLeaver({});  // The removal is cancelled.
  Expect(nodes_[0]->Submit(ExchangeNamed("another pass")));
  EXPECT_TRUE(CatalogNode::Await([this] { return Voters() == 3; }));
}

// The first new node cannot become a voter until the failed node is back or removed.
TEST_F(CatalogClusterTest, SeveralNodesCanJoinWhileAnotherIsDown) {
  nodes_[2]->Stop();
  nodes_[2].reset();
  CatalogNode fourth(4, &hub_);
  fourth.Join(*nodes_[0]);
  CatalogNode fifth(5, &hub_);
  fifth.Join(*nodes_[0]);  // Returns when the node has the catalog.
  EXPECT_EQ(Voters(), 3u);
}

// A node that has recorded a group as removed makes the other members delete it.
TEST_F(CatalogClusterTest, AQueueThatANamesakeHidesIsNotTakenForDeleted) {
  CatalogNode& alone = *nodes_[2];
  alone.host().SetServiceState(cluster::ServiceState::kProvisional);
  ASSERT_NE(Declare(alone, QueueNamed("q")), nullptr);
  const cluster::GroupId hidden = Declare(*nodes_[0], QueueNamed("q"))->group;
  ASSERT_TRUE(CatalogNode::Await([&] {
    bool is_known = false;
    alone.node().Do(alone.host().shard(), [&](replication::Shard&) {
      is_known = alone.host().catalog()->state().FindQueue(hidden) != nullptr;
    });
    return is_known;
  }));

  raft::Message heartbeat;  // Creates an empty replica.
  heartbeat.type = raft::MessageType::kHeartbeat;
  heartbeat.from = cluster::NodeId(2);
  heartbeat.to = cluster::NodeId(3);
  heartbeat.term = raft::Term(2);
  const replication::ShardNo owner = alone.node().ShardOfGroup(hidden);
  alone.node().Do(owner, [&](replication::Shard& shard) {
    shard.Handle(replication::FromPeer{
        .from = heartbeat.from,
        .messages = {{.kind = replication::EnvelopeKind::kRaft,
                      .shard = 0,
                      .group = hidden,
                      .body = raft::EncodeMessage(hidden, heartbeat).Flatten()}}});
  });
  ASSERT_TRUE(CatalogNode::Await([&] { return alone.HasGroup(hidden); }));
  alone.KeepQueues();
  nodes_[1]->Stop();  // So the reconciler compares all groups with the catalog.
  ASSERT_TRUE(CatalogNode::Await([&] {
    bool trusts = true;
    alone.node().Do(alone.host().shard(),
                    [&](replication::Shard& shard) { trusts = shard.Trusts(heartbeat.from); });
    return !trusts;
  }));
  for (int tick = 0; tick < 50; ++tick) alone.KeepQueues();
  alone.node().Do(owner,
                  [&](replication::Shard& shard) { EXPECT_FALSE(shard.WasRemoved(hidden)); });
  EXPECT_TRUE(alone.HasGroup(hidden));
}

// Otherwise threads of this node would wait for the timeout of 30 seconds.
TEST_F(CatalogClusterTest, WaitingCommandsAreRefusedWhenTheNodeIsFenced) {
  nodes_[1]->Stop();
  nodes_[2]->Stop();
  for (const auto state :
       {cluster::ServiceState::kMinority, cluster::ServiceState::kNoListedNode}) {
    const auto code = std::make_shared<std::atomic<amqp::ReplyCode>>();
    nodes_[0]->host().Submit(0, ExchangeNamed("x"), [code](const cluster::Outcome& outcome) {
      if (outcome.error) *code = outcome.error->code;
    });
    nodes_[0]->host().SetServiceState(state);
    EXPECT_TRUE(CatalogNode::Await([&code] { return *code != amqp::ReplyCode(); }));
    EXPECT_EQ(*code, amqp::ReplyCode::kResourceError);
  }
}

TEST_F(CatalogClusterTest, QuorumQueueHasThreeMembersAndAClassicOneItsHome) {
  const auto quorum = Declare(*nodes_[1], Quorum("quorum"));
  ASSERT_NE(quorum, nullptr);
  EXPECT_EQ(quorum->members.front(), cluster::NodeId(2));
  EXPECT_THAT(quorum->members,
              UnorderedElementsAre(cluster::NodeId(1), cluster::NodeId(2), cluster::NodeId(3)));
  const auto classic = Declare(*nodes_[2], QueueNamed("classic"));
  ASSERT_NE(classic, nullptr);
  EXPECT_THAT(classic->members, UnorderedElementsAre(cluster::NodeId(3)));
  for (const auto& node : nodes_) {
    node->Publish(*quorum, 10);
    node->Publish(*classic, 10);
  }
  const auto counted = nodes_[0]->LookAt(quorum);
  EXPECT_EQ(std::get<QueueDeclared>(counted).messages, 30u);
}

// Declaring thousands of queues does not wait for thousands of elections.
TEST_F(CatalogClusterTest, DeclarationDoesNotWaitForAnElection) {
  constexpr int kQueues = 200;
  std::atomic<int> made = 0;
  for (int i = 0; i < kQueues; ++i) {
    CatalogNode& node = *nodes_[static_cast<size_t>(i) % nodes_.size()];
    node.Ask(0, [&made, name = "q" + std::to_string(i)](Directory& directory) {
      directory.DeclareQueue(Quorum(name), [&made](const DirectoryResult<QueueDeclared>& result) {
        if (std::holds_alternative<QueueDeclared>(result)) ++made;
      });
    });
  }
  EXPECT_TRUE(CatalogNode::Await([&] { return made == kQueues; }));
  for (const auto& node : nodes_) EXPECT_EQ(node->stats().awaited, 0u);
}

TEST_F(CatalogClusterTest, OtherNodesContinueWithoutTheLeader) {
  const auto queue = Declare(*nodes_[0], Quorum("q"));
  ASSERT_NE(queue, nullptr);
  nodes_[0]->Publish(*queue, 5);
  nodes_[0]->Stop();
  nodes_[0].reset();
  Expect(nodes_[1]->Submit(ExchangeNamed("after")));
  EXPECT_NE(nodes_[2]->topology()->FindVhost("/")->FindExchange("after"), nullptr);
  nodes_[2]->Publish(*queue, 5);
  EXPECT_EQ(std::get<QueueDeclared>(nodes_[1]->LookAt(queue)).messages, 10u);
  EXPECT_THAT(Declare(*nodes_[2], Quorum("later"))->members, SizeIs(3));
}

// A queue that is declared while nodes are down gets its missing members later.
TEST_F(CatalogClusterTest, NodeThatMissedADeclarationGetsItsMember) {
  nodes_[2]->Stop();
  const auto queue = Declare(*nodes_[0], Quorum("q"));
  ASSERT_NE(queue, nullptr);
  EXPECT_THAT(queue->members, SizeIs(3));
  nodes_[0]->Publish(*queue, 5);
  nodes_[2]->Join(*nodes_[0]);
  EXPECT_TRUE(CatalogNode::Await([&] { return IsFollowed(*nodes_[0], queue->group, 3); }));
  nodes_[0]->Stop();
  nodes_[0].reset();
  nodes_[2]->Publish(*queue, 5);
  EXPECT_EQ(std::get<QueueDeclared>(nodes_[1]->LookAt(queue)).messages, 10u);
}

TEST_F(CatalogClusterTest, NodeThatHasLostItsLogGetsItsMembersAgain) {
  const auto old = Declare(*nodes_[0], Quorum("old"));
  ASSERT_NE(old, nullptr);
  nodes_[0]->Publish(*old, 5);
  nodes_[2]->Stop();
  nodes_[2]->LoseLog();
  nodes_[2]->Join(*nodes_[0]);
  ASSERT_TRUE(CatalogNode::Await(
      [&] { return MayVote(*nodes_[2], kCatalogGroup) && MayVote(*nodes_[2], old->group); }));
  nodes_[1]->Stop();
  // A new queue needs the vote of the node.
  const auto later = Declare(*nodes_[0], Quorum("later"));
  ASSERT_NE(later, nullptr);
  nodes_[2]->Publish(*later, 5);
  nodes_[2]->Publish(*old, 5);
  EXPECT_EQ(std::get<QueueDeclared>(nodes_[2]->LookAt(old)).messages, 10u);
}

// Otherwise the queue would have two members, and would be unavailable when the next node restarts.
TEST_F(CatalogClusterTest, DrainedNodeGetsAMemberIfNecessary) {
  Expect(nodes_[0]->Submit(cluster::MarkMember{.node = cluster::NodeId(3), .drained = true}));
  const auto queue = Declare(*nodes_[0], Quorum("q"));
  ASSERT_NE(queue, nullptr);
  EXPECT_THAT(queue->members, SizeIs(3));
}

// The next member takes over from an unavailable preferred leader: the queue of a lost node can
// still be configured and deleted.
TEST_F(CatalogClusterTest, LostPreferredLeaderIsReplaced) {
  const auto queue = Declare(*nodes_[0], Quorum("q"));
  ASSERT_NE(queue, nullptr);
  nodes_[0]->Stop();
  nodes_[0].reset();
  cluster::Policy policy;
  policy.vhost = "/";
  policy.name = "short";
  policy.pattern = "^q$";
  policy.definition.Set("max-length", 3);
  Expect(
      nodes_[2]->Submit(cluster::PutPolicy{.kind = cluster::PolicyKind::kUser, .policy = policy}));
  EXPECT_TRUE(CatalogNode::Await([&] {
    nodes_[1]->KeepQueues();
    nodes_[2]->KeepQueues();
    const auto config = nodes_[1]->ConfigOf(queue->group);
    return config.has_value() && config->max_length == 3;
  }));
  EXPECT_TRUE(std::holds_alternative<MessagesGone>(nodes_[2]->Delete(queue)));
  EXPECT_EQ(nodes_[1]->Find("q"), nullptr);
}

// The name can be reused. The messages of the old queue are deleted when its node is back.
TEST_F(CatalogClusterTest, ClassicQueueOfAStoppedNodeCanBeDeleted) {
  const auto queue = Declare(*nodes_[2], QueueNamed("q"));
  ASSERT_NE(queue, nullptr);
  nodes_[2]->Publish(*queue, 3);
  nodes_[2]->Stop();
  EXPECT_TRUE(CatalogNode::Await([&] {
    bool trusted = true;
    nodes_[0]->node().Do(nodes_[0]->host().shard(), [&](replication::Shard& shard) {
      trusted = shard.Trusts(cluster::NodeId(3));
    });
    return !trusted;
  }));
  for (const DeleteConditions& conditions :
       {DeleteConditions{.if_unused = true}, DeleteConditions{.if_empty = true}}) {
    const auto refused = nodes_[0]->Delete(queue, conditions);
    ASSERT_TRUE(std::holds_alternative<amqp::ReplyError>(refused));
    EXPECT_EQ(std::get<amqp::ReplyError>(refused).code, amqp::ReplyCode::kNotFound);
  }
  EXPECT_TRUE(std::holds_alternative<MessagesGone>(nodes_[0]->Delete(queue)));
  EXPECT_EQ(nodes_[1]->Find("q"), nullptr);
  const auto other = Declare(*nodes_[0], QueueNamed("q"));
  ASSERT_NE(other, nullptr);
  EXPECT_THAT(other->members, UnorderedElementsAre(cluster::NodeId(1)));
  nodes_[2]->Join(*nodes_[0]);
  EXPECT_TRUE(CatalogNode::Await([&] { return !nodes_[2]->HasGroup(queue->group); }));
}

// Each node recorded only the numbers of its own queues, and wrote the whole list, with one gap for
// each queue of another node, whenever an exclusive queue was declared.
TEST_F(CatalogClusterTest, AllNodesRecordADeletedQueue) {
  const auto queue = Declare(*nodes_[0], QueueNamed("q"));
  ASSERT_NE(queue, nullptr);
  const auto is_recorded = [&] {
    replication::GroupSpec spec;
    spec.group = queue->group;
    spec.kind = replication::GroupKind::kQueue;
    spec.voters.Insert(cluster::NodeId(1));  // The second node would refuse it in any case.
    spec.state = replication::QueueReplica::InitialState({});
    absl::Status refused;
    nodes_[1]->KeepQueues();
    nodes_[1]->node().Do(nodes_[1]->node().ShardOfGroup(queue->group),
                         [&](replication::Shard& shard) { refused = shard.CreateGroup(spec); });
    return absl::IsFailedPrecondition(refused);
  };
  EXPECT_FALSE(is_recorded());
  EXPECT_TRUE(std::holds_alternative<MessagesGone>(nodes_[0]->Delete(queue)));
  EXPECT_TRUE(CatalogNode::Await(is_recorded));
}

// Requests that were sent before the failure was detected get an error, and are not executed when
// the node is back.
TEST_F(CatalogClusterTest, RequestsToTheClassicQueuesOfALostNodeFail) {
  const auto queue = Declare(*nodes_[2], QueueNamed("q"));
  ASSERT_NE(queue, nullptr);
  nodes_[2]->Publish(*queue, 3);
  nodes_[2]->Stop();
  std::atomic<int> refused = 0;
  const auto done = [&refused](const auto& result) {
    const auto* const error = std::get_if<amqp::ReplyError>(&result);
    if (error != nullptr && error->code == amqp::ReplyCode::kNotFound) ++refused;
  };
  nodes_[0]->Ask(0, [&](Directory& directory) {
    directory.CountMessages(queue, done);
    directory.PurgeQueue(queue, done);
  });
  EXPECT_TRUE(CatalogNode::Await([&] {
    nodes_[0]->KeepQueues();
    return refused == 2;
  }));
  nodes_[2]->Join(*nodes_[0]);
  EXPECT_EQ(std::get<QueueDeclared>(nodes_[0]->LookAt(queue)).messages, 3u);
}

// As in RabbitMQ. The queue has two members, so it needs both; the catalog needs two of three.
TEST_F(CatalogClusterTest, QuorumQueueWithoutAMajorityCanBeDeclaredAndDeleted) {
  cluster::DeclareQueue command = Quorum("q");
  command.arguments.Set("x-quorum-initial-group-size", 2);
  const auto queue = Declare(*nodes_[0], command);
  ASSERT_NE(queue, nullptr);
  ASSERT_THAT(queue->members, SizeIs(2));
  nodes_[0]->Publish(*queue, 3);
  const uint64_t other = queue->members.back().value();
  nodes_[other - 1]->Stop();
  nodes_[other - 1].reset();
  std::atomic<bool> declared = false;
  std::atomic<bool> deleted = false;
  nodes_[0]->Ask(0, [&](Directory& directory) {
    directory.DeclareQueue(command, [&](const DirectoryResult<QueueDeclared>& result) {
      declared = std::holds_alternative<QueueDeclared>(result);
      // Only now, because the declaration would create the queue again.
      nodes_[0]->Ask(0, [&](Directory& again) {
        again.DeleteQueue(queue, {}, [&](const DirectoryResult<MessagesGone>& gone) {
          deleted = std::holds_alternative<MessagesGone>(gone);
        });
      });
    });
  });
  EXPECT_TRUE(CatalogNode::Await([&] {
    nodes_[0]->KeepQueues();
    return deleted.load();
  }));
  EXPECT_TRUE(declared);
  EXPECT_EQ(nodes_[0]->Find("q"), nullptr);
}

// The shard that does not have the catalog can be held up, while its node stays reachable.
class SlowMembersTest : public CatalogClusterTest {
 protected:
  ~SlowMembersTest() override { Release(); }

  // Makes sure that the next queue is not on the catalog's shard.
  void SkipGroupsOfTheCatalogsShard() {
    CatalogNode& first = *nodes_[0];
    for (int i = 0;; ++i) {
      cluster::GroupId next;
      first.node().Do(first.host().shard(), [&](replication::Shard&) {
        next = first.host().catalog()->state().next_group();
      });
      if (first.node().ShardOfGroup(next) != first.host().shard()) return;
      static_cast<void>(first.Declare(QueueNamed("filler" + std::to_string(i))));
    }
  }
  void HoldUp(CatalogNode& node) {
    node.node().Post(node.host().shard() == 0 ? 1 : 0, [released = released_](replication::Shard&) {
      released->WaitForNotification();
    });
  }
  void Release() {
    if (!released_->HasBeenNotified()) released_->Notify();
  }

  const std::shared_ptr<absl::Notification> released_ = std::make_shared<absl::Notification>();
};

class SlowCreationTest : public SlowMembersTest {
 protected:
  SlowCreationTest() { nodes_[0]->SetCreateTimeout(absl::Milliseconds(100)); }
};

TEST_F(SlowCreationTest, QueueIsKeptAndCreatedLate) {
  SkipGroupsOfTheCatalogsShard();
  HoldUp(*nodes_[1]);
  HoldUp(*nodes_[2]);
  EXPECT_TRUE(std::holds_alternative<amqp::ReplyError>(nodes_[0]->Declare(Quorum("q"))));
  const auto queue = nodes_[0]->Find("q");
  ASSERT_NE(queue, nullptr);
  Release();
  nodes_[0]->Publish(*queue, 1);
}

TEST_F(SlowMembersTest, SlowQueueIsNotReportedAsEmpty) {
  SkipGroupsOfTheCatalogsShard();
  const auto queue = Declare(*nodes_[0], Quorum("q"));
  ASSERT_NE(queue, nullptr);
  nodes_[0]->Publish(*queue, 3);
  CatalogNode& asker = *nodes_[1];
  HoldUp(*nodes_[0]);
  HoldUp(*nodes_[2]);
  const auto messages = std::make_shared<std::atomic<int64_t>>(-1);
  asker.Ask(0, [queue, messages](Directory& directory) {
    directory.CountMessages(queue, [messages](const DirectoryResult<QueueDeclared>& result) {
      const auto* const declared = std::get_if<QueueDeclared>(&result);
      *messages = declared == nullptr ? -2 : static_cast<int64_t>(declared->messages);
    });
  });
  asker.KeepQueues();
  absl::SleepFor(absl::Seconds(3));  // The time for a queue without a majority must pass.
  asker.KeepQueues();
  Release();
  ASSERT_TRUE(CatalogNode::Await([&] { return *messages != -1; }));
  EXPECT_EQ(*messages, 3);
}

// During an upgrade, all nodes write formats that the last node with the earlier program can read.
TEST_F(CatalogClusterTest, ProtocolIsThatOfTheOldestNode) {
  std::array<std::unique_ptr<ClusterStateMonitor>, 3> monitors;
  std::array<uint32_t, 3> used = {};
  const auto monitor = [&](size_t i) {
    CatalogNode& node = *nodes_[i];
    node.node().Do(node.host().shard(), [&](replication::Shard& shard) {
      monitors[i] = std::make_unique<ClusterStateMonitor>(ClusterStateMonitor::Platform{
          .catalog = &node.host(),
          .node = &node.node(),
          .shard = &shard,
          .logger = {},
          .drained = {},
          .alarms = {},
          .protocol = [&used, i](uint32_t version) { used[i] = version; }});
    });
  };
  const auto tick = [&] {
    for (size_t i = 0; i < monitors.size(); ++i) {
      nodes_[i]->node().Do(nodes_[i]->host().shard(),
                           [&](replication::Shard&) { monitors[i]->Tick({}); });
    }
    return used;
  };
  const auto restart_last = [&](uint32_t protocol) {
    nodes_[2]->Stop();
    nodes_[2]->SetProtocolMax(protocol);
    nodes_[2]->Join(*nodes_[0]);
    monitor(2);
    return CatalogNode::Await([&] {
      return nodes_[0]->node().ProtocolOf(cluster::NodeId(3)) == protocol &&
             nodes_[1]->node().ProtocolOf(cluster::NodeId(3)) == protocol;
    });
  };
  monitor(0);
  monitor(1);
  ASSERT_TRUE(restart_last(1));
  tick();
  Expect(nodes_[0]->Submit(ExchangeNamed("after the tick")));
  EXPECT_THAT(tick(), ElementsAre(1, 1, 1));
  ASSERT_TRUE(restart_last(2));
  EXPECT_TRUE(CatalogNode::Await([&] { return tick() == std::array<uint32_t, 3>{2, 2, 2}; }));
  for (const auto& node : nodes_) node->Stop();
}

}  // namespace
}  // namespace warren::broker
