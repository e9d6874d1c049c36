// Shovels with `src-delete-after: queue-length` whose node fails.
#include <memory>

#include "gtest/gtest.h"

#include "shovel/testing/shovel_test.h"

namespace warren::shovel {
namespace {

class QueueLengthTest : public testing::ShovelTest {
 protected:
  static constexpr char kKeys[] = R"("src-queue": "in", "dest-queue": "out",
      "dest-queue-args": {"x-max-length": 3, "x-overflow": "reject-publish"},
      "src-delete-after": "queue-length")";

  // The first run takes all 20 messages, and moves a few. Then its node hangs.
  void StartAndHang(const amqp::Table& arguments = {}) {
    amqp::client::QueueSpec queue("in");
    queue.arguments = arguments;
    OnChannel(&source_,
              [&](amqp::client::Channel& channel) { channel.DeclareQueue(queue, nullptr); });
    Publish("", "in", 20);
    hung_ = Start(kKeys);
    for (int i = 0; i < 3; ++i) hung_->Pass(absl::Seconds(1));
    ASSERT_EQ(destination_.Ready("out"), 3);
    ASSERT_EQ(source_.Ready("in"), 0);
  }
  // Empties the destination until the shovel has finished. Returns the number of messages.
  int TakeAll(TestRun& run) {
    int taken = 0;
    for (int i = 0; i < 300 && (!run.is_finished || destination_.Ready("out") > 0); ++i) {
      for (; destination_.Ready("out") > 0; ++taken) Get("out");
      run.Pass(absl::Seconds(1));
    }
    EXPECT_TRUE(run.is_finished);
    return taken;
  }

  std::unique_ptr<TestRun> hung_;
};

TEST_F(QueueLengthTest, TheNextNodeMovesTheMessagesOfTheFailedOneAndNoLaterOnes) {
  StartAndHang();
  const auto next = Start(kKeys, ShovelLogic::Purpose::kRun, hung_->identity);
  ASSERT_FALSE(next->is_finished);
  Publish("", "in", 5);
  EXPECT_EQ(TakeAll(*next), 20);
  EXPECT_EQ(source_.Ready("in"), 5);
}

TEST_F(QueueLengthTest, IncludesMessagesThatWaitForADelayedRetry) {
  StartAndHang({{"x-queue-type", "quorum"},
                {"x-delayed-retry-type", "all"},
                {"x-delayed-retry-min", 10'000}});
  hung_ = nullptr;
  const auto next = Start(kKeys);
  EXPECT_EQ(TakeAll(*next), 20);
}

TEST_F(QueueLengthTest, AtOtherBrokersTheNextNodeWaitsForTheConsumerOfTheFailedOne) {
  links::testing::ImitateRabbitMq(&source_);
  StartAndHang();
  const auto next = Start(kKeys, ShovelLogic::Purpose::kRun, hung_->identity);
  for (int i = 0; i < 10; ++i) next->Pass(absl::Seconds(1));
  ASSERT_FALSE(next->is_finished);
  hung_ = nullptr;
  EXPECT_EQ(TakeAll(*next), 20);  // The first run has acknowledged the messages that it moved.
  EXPECT_EQ(source_.Ready("in"), 0);
}

// The node of the first run has failed, and the source has not noticed it yet.
TEST_F(QueueLengthTest, IncludesTheMessagesOfAnEarlierRun) {
  constexpr char kSmallPrefetch[] =
      R"("src-queue": "in", "dest-queue": "out", "src-prefetch-count": 8,
                              "src-delete-after": "queue-length")";
  links::testing::ImitateRabbitMq(&source_);
  Declare(&source_, "in");
  Publish("", "in", 10);
  auto frozen = std::make_unique<MemoryClient>(&source_);
  const auto channel = *frozen->session().OpenChannel(nullptr);
  channel->SetPrefetch(8, amqp::client::PrefetchScope::kConsumer, nullptr);
  channel->Consume(amqp::client::ConsumeSpec("in"), nullptr, nullptr);
  while (frozen->Pump()) {
  }
  const auto run = Start(kSmallPrefetch);
  for (int i = 0; i < 20; ++i) run->Pass(absl::Seconds(1));
  EXPECT_FALSE(run->is_finished);
  frozen = nullptr;
  for (int i = 0; i < 3; ++i) run->Pass(absl::Seconds(1));
  EXPECT_TRUE(run->is_finished);
  EXPECT_EQ(destination_.Ready("out"), 10);
}

TEST_F(QueueLengthTest, CountingTheQueueDeliversNoMessage) {
  Declare(&source_, "in");
  Publish("", "in", 3);
  const auto run =
      Start(R"("src-queue": "in", "dest-queue": "out", "src-delete-after": "queue-length")");
  EXPECT_TRUE(run->is_finished);
  EXPECT_EQ(source_.counters.delivered, 3u);
}

}  // namespace
}  // namespace warren::shovel
