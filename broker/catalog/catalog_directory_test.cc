#include "broker/catalog/catalog_directory.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/synchronization/blocking_counter.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/catalog/testing/catalog_node.h"

namespace warren::broker {
namespace {

using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

template <typename T>
std::string TextOf(const DirectoryResult<T>& result) {
  const auto* error = std::get_if<amqp::ReplyError>(&result);
  return error == nullptr ? "" : error->text;
}

class CatalogDirectoryTest : public ::testing::Test {
 protected:
  CatalogDirectoryTest() { node_.Start(); }
  std::shared_ptr<const cluster::Queue> Declare(const std::string& name) {
    const auto result = node_.Declare(QueueNamed(name));
    EXPECT_EQ(TextOf(result), "");
    const auto* declared = std::get_if<QueueDeclared>(&result);
    return declared == nullptr ? nullptr : declared->queue;
  }
  CatalogNode node_;
};

TEST_F(CatalogDirectoryTest, ConfirmedChangesAreVisible) {
  EXPECT_EQ(TextOf(node_.Submit(ExchangeNamed("x"), 1)), "");
  EXPECT_NE(node_.topology()->FindVhost("/")->FindExchange("x"), nullptr);
  cluster::DeclareExchange fanout = ExchangeNamed("x");
  fanout.type = "fanout";
  EXPECT_THAT(TextOf(node_.Submit(fanout)), HasSubstr("PRECONDITION_FAILED"));
  EXPECT_EQ(
      TextOf(node_.Submit(cluster::DeleteExchange{.vhost = "/", .name = "x", .if_unused = false})),
      "");
  EXPECT_EQ(node_.topology()->FindVhost("/")->FindExchange("x"), nullptr);
}

// The senders of commands such as ForgetGroups ignore failures. These used to end the process when
// a node had no majority for 30 s after a queue was deleted.
TEST_F(CatalogDirectoryTest, CommandMayFailWithoutACallback) {
  const cluster::PutGlobalParameter too_large{
      {.name = "p", .value_json = std::string(size_t{20} << 20, '1')}};
  node_.node().Do(node_.host().shard(),
                  [&](replication::Shard&) { node_.host().SubmitHere(too_large, nullptr); });
  EXPECT_EQ(TextOf(node_.Submit(ExchangeNamed("x"))), "");
}

TEST_F(CatalogDirectoryTest, DeclaredQueueIsUsable) {
  const auto queue = Declare("q");
  ASSERT_NE(queue, nullptr);
  EXPECT_TRUE(node_.HasGroup(queue->group));
  EXPECT_EQ(node_.Find("q"), queue);
  node_.Publish(*queue, 10);
  const auto again = node_.Declare(QueueNamed("q"), 1);
  ASSERT_TRUE(std::holds_alternative<QueueDeclared>(again)) << TextOf(again);
  EXPECT_EQ(std::get<QueueDeclared>(again).messages, 10u);
  EXPECT_EQ(std::get<QueueDeclared>(again).consumers, 0u);
  EXPECT_EQ(std::get<QueueDeclared>(again).queue, queue);
}

TEST_F(CatalogDirectoryTest, DifferentDeclarationIsRefused) {
  Declare("q");
  cluster::DeclareQueue transient = QueueNamed("q");
  transient.durable = false;
  EXPECT_THAT(TextOf(node_.Declare(transient)),
              HasSubstr("inequivalent arg 'durable' for queue 'q' in vhost '/': received 'false' "
                        "but current is 'true'"));
}

TEST_F(CatalogDirectoryTest, ParallelDeclarationsAreAllowed) {
  constexpr int kTimes = 40;
  absl::BlockingCounter answers(kTimes);
  std::atomic<int> well = 0;
  for (int i = 0; i < kTimes; ++i) {
    node_.Ask(static_cast<replication::ShardNo>(i % 2), [&, i](Directory& directory) {
      directory.DeclareQueue(QueueNamed(i % 3 == 0 ? "a" : "b"),
                             [&](const DirectoryResult<QueueDeclared>& result) {
                               if (std::holds_alternative<QueueDeclared>(result)) ++well;
                               answers.DecrementCount();
                             });
    });
  }
  answers.Wait();
  EXPECT_EQ(well, kTimes);
  EXPECT_EQ(node_.stats().created, 2u);
}

TEST_F(CatalogDirectoryTest, QueueDeletionSupportsConditions) {
  const auto queue = Declare("q");
  node_.Publish(*queue, 3);
  EXPECT_EQ(TextOf(node_.Delete(queue, {.if_unused = false, .if_empty = true})),
            "PRECONDITION_FAILED - queue 'q' in vhost '/' not empty");
  EXPECT_NE(node_.Find("q"), nullptr);
  const auto gone = node_.Delete(queue, {.if_unused = true, .if_empty = false});
  ASSERT_TRUE(std::holds_alternative<MessagesGone>(gone)) << TextOf(gone);
  EXPECT_EQ(node_.Find("q"), nullptr);
  EXPECT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(queue->group); }));
  // A queue with the same name is a different queue.
  const auto other = Declare("q");
  EXPECT_NE(other->group, queue->group);
  EXPECT_TRUE(std::holds_alternative<MessagesGone>(node_.Delete(queue)));
  EXPECT_EQ(node_.Find("q"), other);
  EXPECT_THAT(TextOf(node_.LookAt(queue)), HasSubstr("NOT_FOUND - no queue 'q' in vhost '/'"));
}

TEST_F(CatalogDirectoryTest, PurgeReturnsTheNumberOfMessages) {
  const auto queue = Declare("q");
  node_.Publish(*queue, 7);
  const auto purged = node_.Purge(queue);
  ASSERT_TRUE(std::holds_alternative<MessagesGone>(purged)) << TextOf(purged);
  EXPECT_EQ(std::get<MessagesGone>(purged).messages, 7u);
  const auto looked = node_.LookAt(queue);
  ASSERT_TRUE(std::holds_alternative<QueueDeclared>(looked));
  EXPECT_EQ(std::get<QueueDeclared>(looked).messages, 0u);
}

TEST_F(CatalogDirectoryTest, PassiveDeclarationExtendsTheQueuesLife) {
  cluster::DeclareQueue command = QueueNamed("q");
  command.arguments.Set("x-expires", 3'600'000);
  const auto declared = node_.Declare(command);
  ASSERT_TRUE(std::holds_alternative<QueueDeclared>(declared)) << TextOf(declared);
  const auto queue = std::get<QueueDeclared>(declared).queue;
  const uint64_t before = node_.AppliedBy(queue->group);
  ASSERT_TRUE(std::holds_alternative<QueueDeclared>(node_.LookAt(queue)));
  EXPECT_GT(node_.AppliedBy(queue->group), before);  // Otherwise an expiry could still come first.
}

TEST_F(CatalogDirectoryTest, DeclarationBehindTheRemovalCreatesTheQueueAgain) {
  cluster::DeclareQueue command = QueueNamed("q");
  command.arguments.Set("x-expires", 3'600'000);
  for (int round = 0; round < 20; ++round) {
    const auto declared = node_.Declare(command);
    ASSERT_EQ(TextOf(declared), "");
    ASSERT_TRUE(std::get<QueueDeclared>(declared).is_new);
    const cluster::GroupId group = std::get<QueueDeclared>(declared).queue->group;
    node_.OnUnused(group);
    ASSERT_TRUE(CatalogNode::Await([&] { return !node_.HasGroup(group); }));
  }
}

// Handles with commands that the queue has not executed.
class BusyLinks final : public QueueHandles {
 public:
  explicit BusyLinks(bool has_leader) : has_leader_(has_leader) {}
  std::shared_ptr<QueueHandle> Open(const std::shared_ptr<const cluster::Queue>&) override {
    return nullptr;
  }
  void CatchUp(cluster::GroupId, CaughtUpFn then) override {
    if (!has_leader_) then(CaughtUp::kLeaderless);
  }

 private:
  const bool has_leader_;
};

// A publish stays without an outcome, although most members are reachable.
TEST_F(CatalogDirectoryTest, QuorumQueueThatDoesNotCatchUpIsNotReportedAsEmpty) {
  cluster::DeclareQueue command = QueueNamed("q");
  command.arguments.Set("x-queue-type", "quorum");
  const auto declared = node_.Declare(command);
  ASSERT_TRUE(std::holds_alternative<QueueDeclared>(declared)) << TextOf(declared);
  BusyLinks handles(/*has_leader=*/true);
  std::unique_ptr<CatalogDirectory> directory;
  DirectoryResult<QueueDeclared> result;
  bool answered = false;
  node_.node().Do(0, [&](replication::Shard& shard) {
    directory = std::make_unique<CatalogDirectory>(
        CatalogDirectory::Platform{.node = &node_.node(), .shard = &shard, .handles = &handles});
    directory->CountMessages(std::get<QueueDeclared>(declared).queue,
                             [&](DirectoryResult<QueueDeclared> answer) {
                               result = std::move(answer);
                               answered = true;
                             });
  });
  EXPECT_TRUE(CatalogNode::Await([&] {
    bool now = false;
    node_.node().Do(0, [&](replication::Shard&) {
      directory->Tick();
      now = answered;
    });
    return now;
  }));
  EXPECT_NE(TextOf(result).find("does not answer"), std::string::npos) << TextOf(result);
  node_.Stop();
}

// Otherwise messages that were published before a purge could remain, and a deletion could miss
// them.
TEST_F(CatalogDirectoryTest, RequestsDoNotOvertakePendingCommands) {
  const auto queue = Declare("q");
  ASSERT_NE(queue, nullptr);
  node_.Publish(*queue, 3);
  BusyLinks handles(/*has_leader=*/false);
  std::unique_ptr<CatalogDirectory> directory;
  std::vector<std::string> errors;
  const auto done = [&](const DirectoryResult<MessagesGone>& result) {
    errors.push_back(TextOf(result));
  };
  node_.node().Do(0, [&](replication::Shard& shard) {
    directory = std::make_unique<CatalogDirectory>(
        CatalogDirectory::Platform{.node = &node_.node(), .shard = &shard, .handles = &handles});
    directory->PurgeQueue(queue, done);
    directory->DeleteQueue(queue, {.if_empty = true}, done);
    EXPECT_THAT(errors, IsEmpty());
    directory->Tick();
  });
  EXPECT_TRUE(CatalogNode::Await([&] {
    size_t answers = 0;
    node_.node().Do(0, [&](replication::Shard&) { answers = errors.size(); });
    return answers == 2;
  }));
  EXPECT_THAT(errors, Each(HasSubstr("does not answer")));
  EXPECT_EQ(std::get<QueueDeclared>(node_.LookAt(queue)).messages, 3u);
  node_.Stop();
}

TEST_F(CatalogDirectoryTest, FailedQueueLeavesNoRecord) {
  // The number belongs to another queue in memory.
  const auto last = Declare("last");
  const cluster::GroupId next(last->group.value() + 1);
  ASSERT_TRUE(node_.node()
                  .DeclareQueue(next, {cluster::NodeId(1)}, {},
                                {.durability = replication::Durability::kInMemory})
                  .ok());
  EXPECT_THAT(TextOf(node_.Declare(QueueNamed("q"))), HasSubstr("INTERNAL_ERROR"));
  EXPECT_EQ(node_.Find("q"), nullptr);
  EXPECT_NE(Declare("q"), nullptr);
}

}  // namespace
}  // namespace warren::broker
