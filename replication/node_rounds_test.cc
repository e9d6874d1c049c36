// Real nodes whose groups share rounds.
#include <atomic>
#include <map>
#include <span>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/node.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

using ::warren::testing::IsOk;

// Publishes to each queue, with messages that may wait for a shared round.
class SlowPublishers final : public SessionListener {
 public:
  bool AreConfirmedOn(Node& node, uint64_t queues, const std::vector<NodeId>& members) {
    for (uint64_t group = 1; group <= queues; ++group) {
      node.Do(node.ShardOfGroup(GroupId(group)), [&](Shard& shard) {
        Session*& session = sessions_[group];
        if (session == nullptr) session = shard.OpenSession({}, GroupId(group), members, this);
        session->Publish({}, base::BytesChain(base::Bytes::Copy("content")));
        session->LetWait(WaitPlace::kLeader);
      });
    }
    published_ += queues;
    return TestCluster::Await([this] { return confirmed_ == published_; });
  }
  void OnPublished(std::span<const PublishOutcome> outcomes) override {
    for (const PublishOutcome& each : outcomes) {
      if (each.kind == PublishOutcome::Kind::kConfirmed) confirmed_ += each.last - each.first + 1;
    }
  }
  void OnDelivered(ConsumerNumber, std::span<const DeliveredMessage>) override {}
  void OnConsumer(ConsumerNumber, queue::ConsumerEventKind) override {}
  void OnLost(ConsumerNumber, queue::KeyRange) override {}
  void OnGet(const GetOutcome&) override {}
  void OnRoom() override {}
  void OnEnded(const absl::Status&) override {}

 private:
  std::map<uint64_t, Session*> sessions_;
  uint64_t published_ = 0;
  std::atomic<uint64_t> confirmed_ = 0;
};

TEST(NodeRoundsTest, MessagesThatWaitForSharedRoundsAreConfirmedAndReplicated) {
  constexpr uint64_t kQueues = 16;
  constexpr uint64_t kMessages = 100;
  SlowPublishers publishers;
  TestClusterOptions options;
  options.configure = [](NodeConfig& config) {
    config.host.round_interval = absl::Milliseconds(1);
  };
  TestCluster cluster(3, options);
  for (uint64_t group = 1; group <= kQueues; ++group) ASSERT_THAT(cluster.Declare(group), IsOk());
  for (uint64_t sent = 0; sent < kMessages; ++sent)
    ASSERT_TRUE(publishers.AreConfirmedOn(cluster[2], kQueues, cluster.All()));
  for (uint64_t group = 1; group <= kQueues; ++group) {
    EXPECT_TRUE(cluster.WaitUntilAlike(group)) << cluster.Describe(group);
    EXPECT_THAT(cluster.Ready(1, group), ::warren::testing::IsOkAndHolds(kMessages));
  }
}

}  // namespace
}  // namespace warren::replication
