#include "operations/queues/queue_type_rules.h"

#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "gmock/gmock.h"

namespace warren::operations {
namespace {

// From classic to quorum, without settings.
class QueueTypeRulesTest : public ::testing::Test {
 protected:
  QueueTypeRulesTest() {
    change_.before.config.delivery_limit.reset();
    change_.before.config.consumer_timeout.reset();
    change_.after = change_.before;
    change_.after.type = cluster::QueueType::kQuorum;
  }
  std::string Obstacles() const {
    return absl::StrJoin(ListObstacles(change_, counts_, consumers_), "\n");
  }
  bool Names(const std::string& part) const { return Obstacles().find(part) != std::string::npos; }

  TypeChange change_;
  queue::Counts counts_;
  std::vector<reports::Consumer> consumers_;
};

TEST_F(QueueTypeRulesTest, NewLengthLimitMustHoldUnackedMessagesToo) {
  change_.after.config.max_length = 5;
  counts_.ready = 5;
  EXPECT_EQ(Obstacles(), "");
  counts_.leased = 1;
  EXPECT_TRUE(Names("max-length of 5"));
  change_.after.config.overflow = queue::Overflow::kRejectPublish;
  EXPECT_EQ(Obstacles(), "");
}

TEST_F(QueueTypeRulesTest, RefusingPublishersMustNotBecomeDropping) {
  change_.before.config.overflow = queue::Overflow::kRejectPublishDlx;
  EXPECT_EQ(Obstacles(), "");
  change_.before.config.max_length = change_.after.config.max_length = 5;
  EXPECT_TRUE(Names("oldest messages"));
}

TEST_F(QueueTypeRulesTest, TheStandbyMustProtectTheQueueAsBefore) {
  change_.after.standby_mode = cluster::StandbyMode::kExcluded;
  EXPECT_TRUE(Names("no longer copy"));
  change_.before.standby_mode = cluster::StandbyMode::kBoth;
  change_.after.standby_mode = cluster::StandbyMode::kLocal;
  EXPECT_TRUE(Names("no longer wait for the standby"));
  change_.after.standby_mode = cluster::StandbyMode::kBoth;
  EXPECT_EQ(Obstacles(), "");
  change_.before.standby_lag_max = 1;
  EXPECT_TRUE(Names("standby-max-lag"));
}

TEST_F(QueueTypeRulesTest, DeadLettersMustNotBeLost) {
  change_.before.dead_letter.enabled = true;
  EXPECT_TRUE(Names("now dead-letters"));
  change_.after.dead_letter.enabled = true;
  EXPECT_EQ(Obstacles(), "");
  counts_.dead_letters = 2;
  EXPECT_TRUE(Names("2 dead letters"));
}

TEST_F(QueueTypeRulesTest, DeliveryLimitOfAPolicyNeedsADeadLetterExchange) {
  change_.after.config.delivery_limit = 3;
  EXPECT_TRUE(Names("delivery-limit of 3"));
  change_.after.dead_letter.enabled = true;
  EXPECT_EQ(Obstacles(), "");
}

TEST_F(QueueTypeRulesTest, ShorterTtlNeedsADeadLetterExchange) {
  change_.before.config.message_ttl = change_.after.config.message_ttl = queue::kSecond;
  EXPECT_EQ(Obstacles(), "");
  change_.before.config.message_ttl.reset();
  EXPECT_TRUE(Names("message-ttl"));
  change_.after.dead_letter.enabled = true;
  EXPECT_EQ(Obstacles(), "");
}

TEST_F(QueueTypeRulesTest, NewReplicasMustFitOnTheirDisks) {
  change_.disk_room = {{"rabbit@b", 100}};
  counts_.ready_bytes = 100;
  EXPECT_EQ(Obstacles(), "");
  counts_.ready_bytes = 101;
  EXPECT_TRUE(Names("disk alarm of rabbit@b"));
}

TEST_F(QueueTypeRulesTest, ConsumerMustNotTimeOutAtOnce) {
  change_.after.config.consumer_timeout = 60 * queue::kSecond;
  consumers_.emplace_back().mutable_row()->set_oldest_unacknowledged_seconds(59);
  EXPECT_EQ(Obstacles(), "");
  consumers_.back().mutable_row()->set_oldest_unacknowledged_seconds(61);
  EXPECT_TRUE(Names("consumer-timeout"));
}

TEST_F(QueueTypeRulesTest, IgnoredExclusiveFlagMustNotRefuseConsumersOfAClassicQueue) {
  change_.before.type = cluster::QueueType::kQuorum;
  change_.after.type = cluster::QueueType::kClassic;
  consumers_.emplace_back().set_exclusive(true);
  EXPECT_EQ(Obstacles(), "");
  consumers_.emplace_back();
  EXPECT_TRUE(Names("asks to be exclusive"));
}

}  // namespace
}  // namespace warren::operations
