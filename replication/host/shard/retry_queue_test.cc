#include "replication/host/shard/retry_queue.h"

#include <functional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::retry_queue_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class RetryQueueTest : public ::testing::Test {
 protected:
  void Send(const char* text) {
    retry_queue_.Send(now_, NodeId(2), base::BytesChain(base::Bytes::Copy(text)), send_);
  }
  std::vector<NodeId> TryAgainAfter(absl::Duration time) {
    now_ = now_ + time;
    return retry_queue_.TryAgain(now_, send_);
  }

  RetryQueue retry_queue_{8};
  base::MonotonicTime now_;
  size_t room_ = 0;
  std::vector<std::string> sent_;
  std::function<bool(NodeId, base::BytesChain)> send_ = [this](NodeId, base::BytesChain message) {
    if (room_ == 0) return false;
    --room_;
    sent_.emplace_back(message.Flatten().view());
    return true;
  };
};

TEST_F(RetryQueueTest, MessagesAreSentDirectlyIfThereIsSpace) {
  room_ = 1;
  Send("1");
  EXPECT_THAT(sent_, ElementsAre("1"));
  EXPECT_FALSE(retry_queue_.NextDeadline().has_value());
}

TEST_F(RetryQueueTest, DelayedMessagesAreSentInOrder) {
  Send("1");
  room_ = 1;
  Send("2");
  EXPECT_THAT(sent_, IsEmpty());
  ASSERT_TRUE(retry_queue_.NextDeadline().has_value());
  TryAgainAfter(absl::Seconds(1));
  EXPECT_THAT(sent_, ElementsAre("1"));
  room_ = 5;
  TryAgainAfter(absl::Seconds(1));
  EXPECT_THAT(sent_, ElementsAre("1", "2"));
  EXPECT_FALSE(retry_queue_.NextDeadline().has_value());
}

TEST_F(RetryQueueTest, MessagesBeyondTheLimitAreDropped) {
  Send("12345");
  Send("67890");
  Send("678");
  room_ = 5;
  TryAgainAfter(absl::Seconds(1));
  EXPECT_THAT(sent_, ElementsAre("12345", "678"));
}

// Under constant load the queue to a peer is never empty. Sessions with dropped messages were not
// told until then.
TEST_F(RetryQueueTest, PeerWithRoomIsReportedBeforeTheQueueIsEmpty) {
  Send("1");
  Send("2");
  EXPECT_THAT(TryAgainAfter(absl::Seconds(1)), IsEmpty());
  room_ = 1;
  EXPECT_THAT(TryAgainAfter(absl::Seconds(1)), ElementsAre(NodeId(2)));
  EXPECT_TRUE(retry_queue_.NextDeadline().has_value());
}

TEST_F(RetryQueueTest, RestartOfTheNodeDropsDelayedMessages) {
  Send("1");
  retry_queue_.Forget(NodeId(2));
  room_ = 5;
  TryAgainAfter(absl::Seconds(1));
  EXPECT_THAT(sent_, IsEmpty());
}

}  // namespace
}  // namespace warren::replication::retry_queue_test
