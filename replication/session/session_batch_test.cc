// When a session sends messages that may wait.
#include "gmock/gmock.h"

#include "replication/session/session.h"
#include "replication/session/testing/session_fixture.h"

namespace warren::replication {
namespace {

class SessionBatchTest : public SessionFixture {
 protected:
  static constexpr absl::Duration kInterval = absl::Milliseconds(2);

  SessionBatchTest() { OpenWith(kInterval); }

  void OpenWith(absl::Duration interval) {
    SessionConfig config;
    config.batch_interval = interval;
    config.waiting_messages_max = 4;
    host_.now = base::MonotonicTime() + 1000 * kInterval + kInterval / 4;
    Open(config);
    Attached(NodeId(1), 1, 0);
    host_.Take();
  }
  void PublishPatiently(const std::string& body = "a") {
    Publish(body);
    session_->LetWait(WaitPlace::kSession);
    session_->Flush();
  }
  size_t MessagesSent() const {
    size_t messages = 0;
    for (const auto& sent : host_.sent) {
      messages += std::get<queue::Publish>(sent.parsed).messages.size();
    }
    return messages;
  }
};

TEST_F(SessionBatchTest, MessagesWaitForTheNextMultipleOfTheInterval) {
  PublishPatiently();
  EXPECT_EQ(session_->NextDeadline(), base::MonotonicTime() + 1001 * kInterval);
  PassTime(kInterval / 2);
  PublishPatiently();
  EXPECT_EQ(MessagesSent(), 0u);
  PassTime(kInterval / 4);
  EXPECT_EQ(host_.sent.size(), 1u);
  EXPECT_EQ(MessagesSent(), 2u);
}

TEST_F(SessionBatchTest, MessageThatMayWaitAtTheLeaderIsSentAtOnce) {
  Publish("a");
  session_->LetWait(WaitPlace::kLeader);
  session_->Flush();
  ASSERT_EQ(host_.sent.size(), 1u);
  EXPECT_TRUE(host_.sent[0].command.may_wait);
}

TEST_F(SessionBatchTest, UrgentMessageDoesNotWaitBehindOneThatTheLeaderMayHold) {
  Publish("a");
  session_->LetWait(WaitPlace::kLeader);
  session_->Flush();
  Publish("b");
  session_->Flush();
  EXPECT_EQ(host_.sent.size(), 2u);
}

TEST_F(SessionBatchTest, BatchWaitsAtTheLeaderOnlyIfAllItsMessagesMay) {
  Publish("a");
  session_->LetWait(WaitPlace::kLeader);
  Publish("b");
  session_->Flush();
  ASSERT_EQ(host_.sent.size(), 1u);
  EXPECT_FALSE(host_.sent[0].command.may_wait);
}

TEST_F(SessionBatchTest, MessageThatMustNotWaitTakesTheOthersAlong) {
  PublishPatiently();
  Publish("b");
  PublishPatiently();
  EXPECT_EQ(MessagesSent(), 3u);
}

TEST_F(SessionBatchTest, BatchWithManyMessagesDoesNotWait) {
  for (int i = 0; i < 4; ++i) PublishPatiently();
  EXPECT_EQ(MessagesSent(), 4u);
}

TEST_F(SessionBatchTest, FullBatchDoesNotWait) {
  PublishPatiently(std::string(SessionConfig().batch_bytes_max, 'a'));
  EXPECT_EQ(MessagesSent(), 1u);
}

TEST_F(SessionBatchTest, NothingWaitsWithAnIntervalOfZero) {
  OpenWith(absl::ZeroDuration());
  PublishPatiently();
  EXPECT_EQ(MessagesSent(), 1u);
}

// A deadline in the past would keep the shard busy until the answer arrives.
TEST_F(SessionBatchTest, BatchBehindAPendingOneHasNoDeadlineOfItsOwn) {
  Publish("a");
  session_->Flush();
  PublishPatiently();
  PassTime(kInterval);
  EXPECT_EQ(MessagesSent(), 1u);
  EXPECT_GT(session_->NextDeadline(), host_.now);
}

}  // namespace
}  // namespace warren::replication
