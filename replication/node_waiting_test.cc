// How shards wait for work, and what happens before they wait.
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/threads/timed_wait.h"
#include "replication/node.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::replication::node_waiting_test {
namespace {

using ::testing::HasSubstr;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr uint64_t kGroup = 7;

// Publishes messages, then receives them without settling: with `credit` for all of them, or as
// tests grant credit.
class BacklogReader final : public SessionListener {
 public:
  static constexpr uint64_t kMessages = 20'000;
  explicit BacklogReader(uint32_t credit = kMessages) : credit_(credit) {}

  void Start(Shard& shard, const std::vector<NodeId>& members) {
    session_ = shard.OpenSession({}, GroupId(kGroup), members, this);
    const base::Bytes content = base::Bytes::Adopt(std::string(100, 'b'));
    for (uint64_t i = 0; i < kMessages; ++i) {
      queue::NewMessage message;
      message.size = 100;
      WARREN_CHECK(session_->Publish(std::move(message), base::BytesChain(content)) != PublishId());
    }
  }
  uint64_t delivered() const { return delivered_; }
  // Set while the consumer needs credit; for the shard's thread only.
  Session* consuming() const { return consuming_; }

  void OnPublished(std::span<const PublishOutcome> outcomes) override {
    for (const PublishOutcome& outcome : outcomes) published_ += outcome.last - outcome.first + 1;
    if (published_ < kMessages) return;
    session_->AttachConsumer(ConsumerNumber(1), {.auto_settle = true, .timeout = {}});
    if (credit_ > 0) session_->GrantCredit(ConsumerNumber(1), credit_, /*drain=*/false);
    consuming_ = session_;
  }
  void OnDelivered(ConsumerNumber, std::span<const DeliveredMessage> messages) override {
    delivered_ += messages.size();
    if (delivered_ < kMessages) return;
    consuming_ = nullptr;
    session_->Close();
  }
  void OnConsumer(ConsumerNumber, queue::ConsumerEventKind) override {}
  void OnLost(ConsumerNumber, queue::KeyRange) override {}
  void OnGet(const GetOutcome&) override {}
  void OnRoom() override {}
  void OnEnded(const absl::Status&) override {}

 private:
  const uint32_t credit_;
  Session* session_ = nullptr;
  Session* consuming_ = nullptr;
  uint64_t published_ = 0;
  std::atomic<uint64_t> delivered_ = 0;
};

TEST(NodeTest, LargeAutoSettledBacklogInMemoryIsDelivered) {
  BacklogReader reader;
  TestCluster cluster(1);
  ASSERT_THAT(cluster.Declare(kGroup, {}, {}, Durability::kInMemory), IsOk());
  cluster[1].Do(0, [&](Shard& shard) { reader.Start(shard, cluster.All()); });
  EXPECT_TRUE(TestCluster::Await([&] { return reader.delivered() == BacklogReader::kMessages; }))
      << reader.delivered();
}

// Counts the calls of a shard's waiter.
class CountingWaiter : public base::LoopWaiter {
 public:
  void Wait(absl::Duration at_most) override {
    std::unique_lock lock(mutex_);
    ++waits_;
    base::WaitFor(changed_, lock, at_most, [this] { return woken_; });
    woken_ = false;
  }
  void Wake() override {
    const std::lock_guard lock(mutex_);
    woken_ = true;
    changed_.notify_one();
  }
  int waits() const {
    const std::lock_guard lock(mutex_);
    return waits_;
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool woken_ = false;
  int waits_ = 0;
};

TEST(NodeTest, ShardsUseTheWaiterOfTheirEmbedder) {
  CountingWaiter waiters[2];
  TestClusterOptions options;
  options.platform = [&waiters](NodePlatform& platform) {
    platform.waiters = {&waiters[0], &waiters[1]};
  };
  TestCluster cluster(1, options);
  ASSERT_THAT(cluster.Declare(kGroup), IsOk());
  EXPECT_EQ(cluster.Publish(1, kGroup, 1000).confirmed, 1000u);
  EXPECT_EQ(cluster.Drain(1, kGroup, 1000).seen.size(), 1000u);
  EXPECT_GT(waiters[0].waits(), 0);
  EXPECT_GT(waiters[1].waits(), 0);
}

// Grants a reader more credit whenever its shard is about to wait.
class GrantingWaiter final : public CountingWaiter {
 public:
  void GrantTo(const BacklogReader* reader) { reader_ = reader; }
  // Number of times the shard was about to wait although it had just received work.
  int idle_waits() const { return idle_waits_; }

  void BeforeWait() override {
    if (reader_ == nullptr || reader_->consuming() == nullptr) return;
    reader_->consuming()->GrantCredit(ConsumerNumber(1), 100, /*drain=*/false);
    granted_ = true;
  }
  void Wait(absl::Duration at_most) override {
    if (std::exchange(granted_, false) && at_most > absl::ZeroDuration()) ++idle_waits_;
    CountingWaiter::Wait(at_most);
  }

 private:
  const BacklogReader* reader_ = nullptr;  // For the shard's thread, like the next one.
  bool granted_ = false;
  std::atomic<int> idle_waits_ = 0;
};

// Before a wait, sockets are flushed, and consumers request more messages when their socket has
// room.
TEST(NodeTest, WorkPostedBeforeAWaitPreventsIt) {
  GrantingWaiter waiter;
  CountingWaiter other;
  BacklogReader reader(0);  // The session refers to it until the cluster has stopped.
  TestClusterOptions options;
  options.platform = [&](NodePlatform& platform) { platform.waiters = {&waiter, &other}; };
  TestCluster cluster(1, options);
  ASSERT_THAT(cluster.Declare(kGroup, {}, {}, Durability::kInMemory), IsOk());
  cluster[1].Do(0, [&](Shard& shard) {
    waiter.GrantTo(&reader);
    reader.Start(shard, cluster.All());
  });
  EXPECT_TRUE(TestCluster::Await([&] { return reader.delivered() == BacklogReader::kMessages; }));
  cluster[1].Do(0, [&](Shard&) { waiter.GrantTo(nullptr); });
  EXPECT_EQ(waiter.idle_waits(), 0);
}

TEST(NodeTest, EachShardNeedsAWaiter) {
  CountingWaiter waiter;
  bool all = true;
  TestClusterOptions options;
  options.platform = [&](NodePlatform& platform) {
    if (!all) platform.waiters = {&waiter};
  };
  TestCluster cluster(1, options);
  cluster.Stop(1);
  all = false;
  EXPECT_THAT(cluster.TryStart(1),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("1 waiters for 2 shards")));
  all = true;
  cluster.Start(1);
}

}  // namespace
}  // namespace warren::replication::node_waiting_test
