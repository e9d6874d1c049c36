#include <string>
#include <vector>

#include "absl/synchronization/notification.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/queues/handles_test_support.h"
#include "replication/session/queue_replica.h"
#include "tests/support/status_matchers.h"

namespace warren::broker {
namespace {

using replication::ConsumerNumber;
using replication::Durability;
using replication::GroupId;
using replication::NodeId;
using replication::Shard;
using replication::TestCluster;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::warren::testing::IsOk;

// The queue is on another node.
class LostQueueTest : public SessionHandlesTest {
 protected:
  LostQueueTest() : SessionHandlesTest(2, NodeId(2)) {}
  // Creates handles with this timeout for unavailable nodes.
  void BeginWithTimeout(absl::Duration timeout) {
    QueueHandleConfig config;
    config.absence_max = timeout;
    Begin(config);
  }
  void LoseTheOther() {
    cluster_.Stop(2);
    EXPECT_TRUE(TestCluster::Await([&] {
      bool trusted = true;
      On([&](Shard& shard) { trusted = shard.Trusts(NodeId(2)); });
      return !trusted;
    }));
  }
};

TEST_F(LostQueueTest, RequestsFailAfterALongAbsence) {
  BeginWithTimeout(absl::ZeroDuration());
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    handle->Consume(&a_, {.prefetch = 5});
  });
  EXPECT_TRUE(Await([&] { return a_.attached == 1; }));
  LoseTheOther();
  On([&](Shard&) {
    EXPECT_TRUE(Publish(*handle, a_, 1, "under way"));
    handle->Get(&a_, true);
  });
  EXPECT_TRUE(AwaitWithTicks([&] { return a_.unknown == 1 && a_.ends.size() == 1; }));
  On([&](Shard&) {
    EXPECT_THAT(a_.ends, ElementsAre(ConsumerEnd::kQueueGone));
    EXPECT_EQ(a_.gots, 1);
    EXPECT_TRUE(a_.got_gone);
    EXPECT_FALSE(handle->IsGone());
    // The result is not needed any more.
    EXPECT_TRUE(Publish(*handle, b_, 1, "later"));
    b_.calling = true;
    handle->Consume(&b_, {});
    handle->Get(&b_, true);
    b_.calling = false;
  });
  EXPECT_TRUE(Await([&] { return b_.refused == 1 && b_.gots == 1 && b_.ends.size() == 1; }));
  On([&](Shard&) { handle.reset(); });
}

TEST_F(LostQueueTest, UnexecutedSettlementsAreReported) {
  BeginWithTimeout(absl::ZeroDuration());
  std::shared_ptr<QueueHandle> handle;
  ConsumerNumber number;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    Publish(*handle, a_, 1, "first");
    Publish(*handle, a_, 2, "second");
    number = handle->Consume(&a_, {.prefetch = 5});
  });
  EXPECT_TRUE(Await([&] { return a_.keys.size() == 2; }));
  std::vector<CaughtUp> results;
  const auto settle = [&](queue::OrderKey key) {
    const bool held = handle->Settle(number, queue::Verdict::kSettle, {.first = key, .last = key});
    handles_->CatchUp(GroupId(kGroup), [&](CaughtUp result) { results.push_back(result); });
    return held;
  };
  On([&](Shard&) { EXPECT_TRUE(settle(a_.keys[0])); });
  EXPECT_TRUE(Await([&] { return results.size() == 1; }));
  LoseTheOther();
  On([&](Shard&) { EXPECT_TRUE(settle(a_.keys[1])); });
  EXPECT_TRUE(AwaitWithTicks([&] { return a_.ends.size() == 1; }));
  On([&](Shard&) {
    EXPECT_THAT(results, ElementsAre(CaughtUp::kExecuted, CaughtUp::kLost));
    EXPECT_FALSE(settle(a_.keys[1]));  // The consumer and its messages are gone.
    handle.reset();
  });
}

// Stops its shard when it gets an answer, until the test lets it continue.
class PausingGetter final : public QueueGetter {
 public:
  void OnGot(QueueHandle&, const replication::DeliveredMessage*, uint64_t, bool) override {
    paused.Notify();
    resumed.WaitForNotification();
  }
  void OnNoLeader(QueueHandle&) override {}

  absl::Notification paused;
  absl::Notification resumed;
};

// The queue would deliver the message a second time when its node returns.
TEST_F(LostQueueTest, GetWithAutoSettleFailsIfTheQueueHasNotRemovedTheMessage) {
  BeginWithTimeout(absl::ZeroDuration());
  std::shared_ptr<QueueHandle> handle;
  PausingGetter first;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    Publish(*handle, a_, 1, "first");
    Publish(*handle, a_, 2, "second");
    handle->Get(&first, /*auto_settle=*/false);
    handle->Get(&b_, /*auto_settle=*/true);
  });
  ASSERT_TRUE(TestCluster::Await([&] { return first.paused.HasBeenNotified(); }));
  cluster_.Stop(2);
  first.resumed.Notify();
  EXPECT_TRUE(AwaitWithTicks([&] { return b_.gots == 1; }));
  On([&](Shard&) {
    EXPECT_THAT(b_.bodies, IsEmpty());
    EXPECT_TRUE(b_.got_gone);
    handle.reset();
  });
}

TEST_F(LostQueueTest, QueueReturnsWithItsNode) {
  BeginWithTimeout(absl::ZeroDuration());
  LoseTheOther();
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handles_->Tick();
    handle = handles_->Open(queue_);
    EXPECT_TRUE(Publish(*handle, a_, 1, "lost"));
  });
  EXPECT_TRUE(Await([&] { return a_.refused == 1; }));
  cluster_.Start(2);
  ASSERT_THAT(cluster_.Declare(kGroup + 1, {}, {NodeId(2)}, Durability::kInMemory), IsOk());
  EXPECT_TRUE(TestCluster::Await([&] {
    bool trusted = false;
    On([&](Shard& shard) { trusted = shard.Trusts(NodeId(2)); });
    return trusted;
  }));
  auto other = std::make_shared<cluster::Queue>(*queue_);
  other->group = GroupId(kGroup + 1);
  On([&](Shard&) {
    handle = handles_->Open(other);
    EXPECT_TRUE(Publish(*handle, a_, 2, "kept"));
  });
  EXPECT_TRUE(Await([&] { return a_.confirmed == 1; }));
  On([&](Shard&) { handle.reset(); });
}

TEST_F(LostQueueTest, ShortAbsenceHasNoEffect) {
  ASSERT_THAT(cluster_.Declare(kGroup + 1, {}, {NodeId(2)}, Durability::kOnDisk), IsOk());
  auto durable = std::make_shared<cluster::Queue>(*queue_);
  durable->group = GroupId(kGroup + 1);
  BeginWithTimeout(absl::InfiniteDuration());
  LoseTheOther();
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handles_->Tick();
    handle = handles_->Open(durable);
    EXPECT_TRUE(Publish(*handle, a_, 1, "m"));
    handles_->Tick();
  });
  cluster_.Start(2);
  EXPECT_TRUE(AwaitWithTicks([&] { return a_.confirmed == 1; }));
  On([&](Shard&) { handle.reset(); });
}

// ---- A queue without a majority -----------------------------------------------------------------

class LostMajorityTest : public SessionHandlesTest {
 protected:
  // Nodes 1 to 3 have the queue.
  LostMajorityTest() : SessionHandlesTest(3) {
    EXPECT_THAT(cluster_.Declare(kGroup + 1), IsOk());
    auto quorum = std::make_shared<cluster::Queue>(*queue_);
    quorum->type = cluster::QueueType::kQuorum;
    quorum->group = GroupId(kGroup + 1);
    quorum->members = cluster_.All();
    queue_ = std::move(quorum);
    QueueHandleConfig config;
    config.leaderless_max = absl::ZeroDuration();
    Begin(config);
  }
  void LoseMajority() {
    cluster_.Stop(2);
    cluster_.Stop(3);
  }
};

TEST_F(LostMajorityTest, RequestsAreRefusedAndConsumersContinue) {
  std::shared_ptr<QueueHandle> handle;
  ConsumerNumber cancelled;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    handle->Consume(&a_, {.prefetch = 5});
    cancelled = handle->Consume(&b_, {});
    Publish(*handle, b_, 1, "before");
  });
  EXPECT_TRUE(
      Await([&] { return a_.bodies.size() == 1 && b_.attached == 1 && b_.confirmed == 1; }));
  LoseMajority();
  On([&](Shard&) {
    Publish(*handle, b_, 2, "pending");
    handle->Cancel(cancelled);
    handle->Consume(&b_, {});
    handle->Get(&b_, false);
  });
  EXPECT_TRUE(AwaitWithTicks(
      [&] { return b_.unknown == 1 && b_.gots_without_leader == 1 && b_.ends.size() == 2; }));
  On([&](Shard&) {
    EXPECT_THAT(b_.ends, ElementsAre(ConsumerEnd::kCancelled, ConsumerEnd::kNoLeader));
    Publish(*handle, b_, 3, "refused");
    handle->Get(&b_, false);
  });
  EXPECT_TRUE(Await([&] { return b_.refused == 1 && b_.gots_without_leader == 2; }));
  cluster_.Start(2);
  EXPECT_TRUE(Await([&] { return a_.bodies.size() == 2; }));
  On([&](Shard&) {
    EXPECT_THAT(a_.bodies, ElementsAre("before", "pending"));
    EXPECT_THAT(a_.ends, IsEmpty());
    Publish(*handle, b_, 4, "after");
  });
  EXPECT_TRUE(Await([&] { return b_.confirmed == 2; }));
  On([&](Shard&) { handle.reset(); });
}

// The consumers' client would otherwise wait for messages of the deleted queue, while a new one has
// its name.
TEST_F(LostMajorityTest, DeletedQueueEndsConsumers) {
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    handle->Consume(&a_, {.prefetch = 5});
  });
  EXPECT_TRUE(Await([&] { return a_.attached == 1; }));
  LoseMajority();
  On([&](Shard&) { handles_->OnDeleted(queue_->group); });
  EXPECT_TRUE(AwaitWithTicks([&] { return a_.ends.size() == 1; }));
  On([&](Shard&) {
    EXPECT_THAT(a_.ends, ElementsAre(ConsumerEnd::kQueueGone));
    EXPECT_TRUE(handle->IsGone());
    handle.reset();
  });
}

TEST_F(LostMajorityTest, PendingSettlementsAreReported) {
  std::shared_ptr<QueueHandle> handle;
  ConsumerNumber number;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    Publish(*handle, a_, 1, "m");
    number = handle->Consume(&a_, {.prefetch = 5});
  });
  EXPECT_TRUE(Await([&] { return a_.keys.size() == 1; }));
  LoseMajority();
  std::vector<CaughtUp> results;
  const auto catch_up = [&] {
    handles_->CatchUp(queue_->group, [&](CaughtUp result) { results.push_back(result); });
  };
  On([&](Shard&) {
    handle->Settle(number, queue::Verdict::kSettle, {.first = a_.keys[0], .last = a_.keys[0]});
    catch_up();
  });
  EXPECT_TRUE(AwaitWithTicks([&] { return results.size() == 1; }));
  On([&](Shard&) {
    catch_up();
    EXPECT_THAT(results, ElementsAre(CaughtUp::kLeaderless, CaughtUp::kLeaderless));
  });
  cluster_.Start(2);
  EXPECT_TRUE(Await([&] {
    Publish(*handle, b_, 1, "later");
    return b_.confirmed > 0;
  }));
  On([&](Shard&) {
    EXPECT_THAT(results, SizeIs(2));  // Each has one result.
    handle.reset();
  });
}

// The queue executes the request when it has a leader again.
TEST_F(LostMajorityTest, RefusedGetLosesNoMessage) {
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue_);
    Publish(*handle, a_, 1, "m");
  });
  EXPECT_TRUE(Await([&] { return a_.confirmed == 1; }));
  LoseMajority();
  On([&](Shard&) { handle->Get(&a_, /*auto_settle=*/true); });
  EXPECT_TRUE(AwaitWithTicks([&] { return a_.gots_without_leader == 1; }));
  cluster_.Start(2);
  int asked = 0;
  EXPECT_TRUE(Await([&] {
    const bool is_answered = b_.gots + b_.gots_without_leader == asked;
    if (b_.bodies.empty() && is_answered) {
      handle->Get(&b_, /*auto_settle=*/true);
      ++asked;
    }
    return !b_.bodies.empty();
  }));
  On([&](Shard&) {
    EXPECT_THAT(b_.bodies, ElementsAre("m"));
    EXPECT_THAT(a_.bodies, IsEmpty());
    handle.reset();
  });
}

// The other members were removed from the cluster. All remaining nodes are reachable.
TEST_F(LostMajorityTest, RequestsAreRefusedAfterTheRemovalOfLostNodes) {
  replication::GroupSpec spec;
  spec.group = GroupId(kGroup + 2);
  spec.kind = replication::GroupKind::kQueue;
  for (const uint64_t node : {1U, 8U, 9U}) spec.voters.Insert(NodeId(node));
  spec.state = replication::QueueReplica::InitialState({});
  cluster_[1].Do(cluster_[1].ShardOfGroup(spec.group),
                 [&](Shard& shard) { EXPECT_THAT(shard.CreateGroup(spec), IsOk()); });
  auto queue = std::make_shared<cluster::Queue>(*queue_);
  queue->group = spec.group;
  queue->members = {NodeId(1)};
  std::shared_ptr<QueueHandle> handle;
  On([&](Shard&) {
    handle = handles_->Open(queue);
    handle->Get(&a_, false);
  });
  EXPECT_TRUE(AwaitWithTicks([&] { return a_.gots_without_leader == 1; }));
  On([&](Shard&) { handle.reset(); });
}

}  // namespace
}  // namespace warren::broker
