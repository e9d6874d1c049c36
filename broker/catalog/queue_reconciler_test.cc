#include "broker/catalog/queue_reconciler.h"

#include <atomic>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/catalog/migrating_queues.h"
#include "broker/catalog/testing/catalog_node.h"
#include "broker/queues/session_handles.h"

namespace warren::broker {
namespace {

using cluster::GroupId;

class QueueReconcilerTest : public ::testing::Test {
 protected:
  std::shared_ptr<const cluster::Queue> Declare(cluster::DeclareQueue command) {
    const auto result = node_.Declare(std::move(command));
    if (const auto* error = std::get_if<amqp::ReplyError>(&result)) {
      ADD_FAILURE() << error->text;
      return nullptr;
    }
    return std::get<QueueDeclared>(result).queue;
  }
  void Submit(cluster::Command command) {
    const auto result = node_.Submit(std::move(command));
    const auto* error = std::get_if<amqp::ReplyError>(&result);
    EXPECT_EQ(error, nullptr) << error->text;
  }
  uint64_t MessagesIn(const std::shared_ptr<const cluster::Queue>& queue) {
    const auto result = node_.LookAt(queue);
    const auto* declared = std::get_if<QueueDeclared>(&result);
    return declared == nullptr ? 0 : declared->messages;
  }
  cluster::DeclareQueue Transient() {
    cluster::DeclareQueue command = QueueNamed("transient");
    command.durable = false;
    return command;
  }
  cluster::DeclareQueue Exclusive(std::string name, uint64_t connection) {
    cluster::DeclareQueue command = QueueNamed(std::move(name));
    command.exclusive = cluster::ExclusiveOwner{.node = cluster::NodeId(1),
                                                .incarnation = node_.node().identity().incarnation,
                                                .connection = connection};
    return command;
  }
  // The tombstone was removed.
  bool NothingToDelete() {
    bool nothing = false;
    node_.node().Do(node_.host().shard(), [&](replication::Shard&) {
      nothing = node_.host().catalog()->state().groups_to_delete().empty();
    });
    return nothing;
  }

  CatalogNode node_;
};

TEST_F(QueueReconcilerTest, DurableObjectsSurviveARestart) {
  node_.Start();
  const auto queue = Declare(QueueNamed("q"));
  node_.Publish(*queue, 5);
  Submit(ExchangeNamed("x"));
  cluster::DeclareExchange fleeting = ExchangeNamed("fleeting");
  fleeting.durable = false;
  Submit(fleeting);
  Submit(cluster::AddBinding{{.vhost = "/",
                              .source = "x",
                              .kind = cluster::DestinationKind::kQueue,
                              .destination = "q",
                              .key = "k",
                              .arguments = {}}});
  node_.Stop();
  node_.Start();
  ASSERT_NE(node_.Find("q"), nullptr);
  EXPECT_EQ(*node_.Find("q"), *queue);
  EXPECT_EQ(MessagesIn(node_.Find("q")), 5u);
  const VhostView* vhost = node_.topology()->FindVhost("/");
  ASSERT_NE(vhost->FindExchange("x"), nullptr);
  EXPECT_EQ(vhost->FindExchange("x")->binding_count(), 1u);
  EXPECT_TRUE(CatalogNode::Await(
      [&] { return node_.topology()->FindVhost("/")->FindExchange("fleeting") == nullptr; }));
}

TEST_F(QueueReconcilerTest, TransientAndExclusiveQueuesDoNotSurvive) {
  node_.Start();
  const auto transient = Declare(Transient());
  const auto exclusive = Declare(Exclusive("exclusive", 7));
  EXPECT_TRUE(node_.HasGroup(transient->group));
  node_.Stop();
  node_.Start();
  EXPECT_EQ(node_.Find("transient"), nullptr);
  EXPECT_EQ(node_.Find("exclusive"), nullptr);
  EXPECT_FALSE(node_.HasGroup(transient->group));
  EXPECT_FALSE(node_.HasGroup(exclusive->group));
  EXPECT_TRUE(CatalogNode::Await([&] { return NothingToDelete(); }));
  EXPECT_NE(Declare(Transient()), nullptr);
}

TEST_F(QueueReconcilerTest, QueueOfAMigrationIsDeclaredAgainAfterARefusal) {
  node_.Start();
  cluster::PutParameter upstream;
  upstream.parameter.vhost = "/";
  upstream.parameter.component = "federation-upstream";
  upstream.parameter.name = "warren-migration";
  upstream.parameter.value_json = R"({"uri": "amqp://old"})";
  Submit(upstream);
  cluster::DeclareQueue queue = Transient();
  queue.members = {cluster::NodeId(1)};
  queue.home_incarnation = node_.node().identity().incarnation;
  const cluster::AddBinding refused{{.vhost = "/",
                                     .source = "deleted",
                                     .kind = cluster::DestinationKind::kQueue,
                                     .destination = queue.name,
                                     .key = "",
                                     .arguments = {}}};
  node_.node().Do(node_.host().shard(), [&](replication::Shard& shard) {
    Redeclare({{queue, refused}}, &node_.host(), &shard, absl::Milliseconds(1));
  });
  EXPECT_TRUE(CatalogNode::Await([&] { return node_.Find(queue.name) != nullptr; }));
}

TEST_F(QueueReconcilerTest, ExclusiveQueuesEndWithTheirConnection) {
  node_.Start();
  const auto mine = Declare(Exclusive("mine", 7));
  const auto other = Declare(Exclusive("other", 8));
  Submit(cluster::DropOwner{.node = cluster::NodeId(1),
                            .incarnation = node_.node().identity().incarnation,
                            .connection = 7});
  EXPECT_EQ(node_.Find("mine"), nullptr);
  EXPECT_NE(node_.Find("other"), nullptr);
  EXPECT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(mine->group); }));
  EXPECT_TRUE(CatalogNode::Await([&] { return NothingToDelete(); }));
  EXPECT_TRUE(node_.HasGroup(other->group));
}

TEST_F(QueueReconcilerTest, PolicyAppliesToItsQueues) {
  node_.Start();
  const auto queue = Declare(QueueNamed("q"));
  cluster::PutPolicy put;
  put.policy.vhost = "/";
  put.policy.name = "p";
  put.policy.pattern = "^q$";
  put.policy.definition = {{"max-length", int64_t{3}}};
  Submit(put);
  EXPECT_EQ(node_.Find("q")->config.max_length, 3u);
  EXPECT_TRUE(CatalogNode::Await([&] { return node_.ConfigOf(queue->group)->max_length == 3u; }));
  Submit(cluster::DeletePolicy{.kind = cluster::PolicyKind::kUser, .vhost = "/", .name = "p"});
  EXPECT_TRUE(
      CatalogNode::Await([&] { return !node_.ConfigOf(queue->group)->max_length.has_value(); }));
}

TEST_F(QueueReconcilerTest, DeletingAVhostDeletesItsQueues) {
  node_.Start();
  cluster::PutVhost put;
  put.name = "v";
  Submit(put);
  cluster::DeclareQueue command = QueueNamed("q");
  command.vhost = "v";
  const auto queue = Declare(command);
  Submit(cluster::DeleteVhost{.name = "v"});
  EXPECT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(queue->group); }));
  EXPECT_TRUE(CatalogNode::Await([&] { return NothingToDelete(); }));
}

TEST_F(QueueReconcilerTest, AutoDeleteQueueEndsWithItsLastConsumer) {
  node_.Start();
  cluster::DeclareQueue command = QueueNamed("q");
  command.auto_delete = true;
  const auto queue = Declare(command);
  std::unique_ptr<SessionHandles> handles;
  std::shared_ptr<QueueHandle> handle;
  class Consumer final : public QueueConsumer {
   public:
    void OnAttached(QueueHandle&) override { attached = true; }
    void OnDelivered(QueueHandle&, std::span<const replication::DeliveredMessage>) override {}
    void OnLost(QueueHandle&, queue::KeyRange) override {}
    void OnActive(QueueHandle&, bool) override {}
    void OnEnd(QueueHandle&, ConsumerEnd) override { ended = true; }
    std::atomic<bool> attached = false;
    std::atomic<bool> ended = false;
  };
  Consumer first;
  Consumer second;
  replication::ConsumerNumber one;
  replication::ConsumerNumber two;
  const auto on_shard = [&](absl::AnyInvocable<void()> task) {
    node_.node().Do(0, [&](replication::Shard&) { task(); });
  };
  node_.node().Do(0, [&](replication::Shard& shard) {
    handles = std::make_unique<SessionHandles>(QueueHandleConfig(), &shard,
                                               [](absl::AnyInvocable<void()>) {});
    handle = handles->Open(queue);
    one = handle->Consume(&first, {});
    two = handle->Consume(&second, {});
  });
  EXPECT_TRUE(CatalogNode::Await([&] { return first.attached && second.attached; }));
  on_shard([&] { handle->Cancel(one); });
  EXPECT_TRUE(CatalogNode::Await([&] { return first.ended.load(); }));
  EXPECT_NE(node_.Find("q"), nullptr);
  on_shard([&] { handle->Cancel(two); });
  EXPECT_TRUE(CatalogNode::Await([&] { return node_.Find("q") == nullptr; }));
  EXPECT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(queue->group); }));
  on_shard([&] { handle.reset(); });
  node_.Stop();
}

TEST_F(QueueReconcilerTest, UnusedQueueExpires) {
  node_.Start();
  cluster::DeclareQueue command = QueueNamed("q");
  command.arguments = {{"x-expires", int64_t{50}}};
  const auto queue = Declare(command);
  EXPECT_TRUE(CatalogNode::Await([&] { return node_.Find("q") == nullptr; }));
  EXPECT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(queue->group); }));
}

TEST_F(QueueReconcilerTest, InterruptedWorkIsCompletedAfterARestart) {
  node_.Start(CatalogNode::ReconcilerMode::kStopped);
  for (const char* name : {"q", "gone"}) {
    cluster::DeclareQueue command = QueueNamed(name);
    command.members = {cluster::NodeId(1)};
    Submit(command);
  }
  const auto gone = node_.Find("gone");
  Submit(cluster::DeleteQueue{.vhost = "/", .name = "gone", .group = gone->group});
  EXPECT_FALSE(node_.HasGroup(node_.Find("q")->group));
  node_.Stop();
  node_.Start();
  EXPECT_TRUE(node_.HasGroup(node_.Find("q")->group));
  EXPECT_TRUE(CatalogNode::Await([&] { return NothingToDelete(); }));
  EXPECT_EQ(MessagesIn(node_.Find("q")), 0u);
}

// The other member may have the group with messages, and return later.
TEST_F(QueueReconcilerTest, QueueIsKeptWhileOtherMembersAreDown) {
  node_.Start(CatalogNode::ReconcilerMode::kStopped);
  cluster::DeclareQueue command = QueueNamed("q");
  command.arguments.Set("x-queue-type", "quorum");
  command.members = {cluster::NodeId(1), cluster::NodeId(2)};
  Submit(command);
  node_.Stop();
  node_.SetCreateTimeout(absl::Milliseconds(100));
  node_.Start();  // Returns when the attempt to create the group has failed.
  EXPECT_EQ(node_.stats().failed, 1u);
  EXPECT_NE(node_.Find("q"), nullptr);
}

// The queue's messages are on the second node, which is down. An empty group here would replace
// them.
TEST_F(QueueReconcilerTest, QueueWithNewMembersIsNotRecreated) {
  node_.Start(CatalogNode::ReconcilerMode::kStopped);
  cluster::DeclareQueue command = QueueNamed("q");
  command.arguments.Set("x-queue-type", "quorum");
  command.members = {cluster::NodeId(2)};
  Submit(command);
  const GroupId group = node_.Find("q")->group;
  Submit(cluster::PlaceQueue{.group = group, .members = {cluster::NodeId(2), cluster::NodeId(1)}});
  node_.Stop();
  node_.Start();
  EXPECT_NE(node_.Find("q"), nullptr);
  EXPECT_FALSE(node_.HasGroup(group));
}

// The node loses the majority after the group was deleted, but before the record is.
TEST_F(QueueReconcilerTest, InterruptedDeletionIsCompletedWhenThereIsAMajority) {
  node_.Start();
  const auto queue = Declare(QueueNamed("q"));
  std::atomic<bool> refused = false;
  node_.Ask(node_.host().shard(), [&](Directory& directory) {
    directory.DeleteQueue(queue, {}, [&](const DirectoryResult<MessagesGone>& result) {
      refused = std::holds_alternative<amqp::ReplyError>(result);
    });
    // Runs after the deletion has started.
    node_.node().Post(node_.host().shard(), [this](replication::Shard&) {
      node_.host().SetServiceState(cluster::ServiceState::kReduced);
    });
  });
  ASSERT_TRUE(CatalogNode::Await([&] { return refused.load(); }));
  EXPECT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(queue->group); }));
  node_.KeepQueues();
  EXPECT_NE(node_.Find("q"), nullptr);
  node_.host().SetServiceState(cluster::ServiceState::kServing);
  EXPECT_TRUE(CatalogNode::Await([&] {
    node_.KeepQueues();
    return node_.Find("q") == nullptr;
  }));
}

TEST_F(QueueReconcilerTest, InterruptedDeletionOfAMovedQueueIsCompletedAfterARestart) {
  node_.Start();
  cluster::DeclareQueue command = QueueNamed("q");
  command.arguments.Set("x-queue-type", "quorum");
  const auto queue = Declare(command);
  const cluster::NodeId self(1);
  Submit(cluster::PlaceQueue{.group = queue->group, .members = {self, cluster::NodeId(2)}});
  Submit(cluster::PlaceQueue{.group = queue->group, .members = {self}});
  ASSERT_TRUE(node_.Find("q")->has_moved);
  node_.node().Do(node_.host().shard(), [&](replication::Shard& shard) {
    shard.Ask(queue->group, {self}, queue::Remove{}, absl::Minutes(1),
              [](const replication::Reply&) {});
  });
  ASSERT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(queue->group); }));
  node_.Stop();
  node_.Start();
  EXPECT_TRUE(CatalogNode::Await([&] { return node_.Find("q") == nullptr; }));
}

TEST_F(QueueReconcilerTest, RemovalThatNobodyAwaitsIsCompleted) {
  node_.Start();
  const auto queue = Declare(QueueNamed("q"));
  node_.KeepQueues();  // The first call compares all groups.
  Declare(QueueNamed("later"));
  node_.node().Do(node_.host().shard(), [&](replication::Shard& shard) {
    shard.Ask(queue->group, queue->members, queue::Remove{}, absl::Minutes(1),
              [](const replication::Reply&) {});
  });
  EXPECT_TRUE(CatalogNode::Await([&] {
    node_.KeepQueues();
    return node_.Find("q") == nullptr;
  }));
}

TEST_F(QueueReconcilerTest, UnknownGroupIsKept) {
  node_.Start();
  const GroupId stray(1'000'000);
  ASSERT_TRUE(node_.node().DeclareQueue(stray, {cluster::NodeId(1)}, {}).ok());
  node_.Stop();
  node_.Start();
  EXPECT_EQ(node_.stats().quarantined, 1u);
  EXPECT_TRUE(node_.HasGroup(stray));
}

}  // namespace
}  // namespace warren::broker
