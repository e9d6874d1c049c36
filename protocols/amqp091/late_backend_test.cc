// Clients whose backend answers late.
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using ::testing::HasSubstr;

// The backend answers only in AnswerOne() and AnswerAll().
class LateBackendTest : public ::testing::Test {
 protected:
  LateBackendTest() {
    client_.Open();
    client_.OpenChannel(1);
    client_.OpenChannel(2);
    client_.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = "q"});
    backend_.answers_late = true;
    ++backend_.version;
  }
  void AnswerOne() {
    ASSERT_FALSE(backend_.late_answers.empty());
    base::Callback<void()> answer = std::move(backend_.late_answers.front());
    backend_.late_answers.pop_front();
    answer();
    broker_.Run();
  }
  void AnswerAll() {
    for (int i = 0; i < 100 && !backend_.late_answers.empty(); ++i) AnswerOne();
  }
  std::string CloseText() { return std::string(client_.Expect<amqp::ChannelClose>(1).reply_text); }

  testing::InMemoryBroker broker_;
  testing::FakeBackend& backend_ = broker_.backend;
  testing::TestClient client_{&broker_};
};

TEST_F(LateBackendTest, LaterRequestDoesNotUseAnOutdatedAnswer) {
  client_.Send(1, amqp::QueuePurge{.queue = "q"});
  AnswerAll();
  client_.Expect<amqp::QueuePurgeOk>(1);
  client_.Send(2, amqp::QueueDeclare{.queue = "other"});  // Keeps the cache from being cleared.
  backend_.Forbid(Right::kRead, "q");
  ++backend_.version;
  client_.Send(1, amqp::QueuePurge{.queue = "q"});
  AnswerAll();
  EXPECT_THAT(client_.Names(), HasSubstr("channel.close"));
}

TEST_F(LateBackendTest, MethodAsksForAllItsPermissionsAtOnce) {
  client_.Send(1, amqp::QueueBind{.queue = "q", .exchange = "amq.topic", .routing_key = "k"});
  EXPECT_EQ(backend_.late_answers.size(), 3u);
  AnswerOne();
  AnswerOne();
  EXPECT_TRUE(client_.HearsNothing());
  AnswerOne();
  client_.Expect<amqp::QueueBindOk>(1);
}

TEST_F(LateBackendTest, OtherChannelsContinue) {
  client_.Send(1, amqp::QueueDeclare{.queue = "waits"});
  client_.Call<amqp::BasicQosOk>(2, amqp::BasicQos{.prefetch_count = 1});
  EXPECT_EQ(broker_.directory.Find("/", "waits"), nullptr);
}

TEST_F(LateBackendTest, MissingPermissionIsReportedBeforeAMissingQueue) {
  backend_.Forbid(Right::kRead, "none");
  client_.Send(1, amqp::QueuePurge{.queue = "none"});
  EXPECT_TRUE(client_.HearsNothing());
  AnswerAll();
  EXPECT_THAT(CloseText(), HasSubstr("ACCESS_REFUSED"));
}

TEST_F(LateBackendTest, MessagesKeepTheirOrderAndAreCountedOnce) {
  for (const char* body : {"a", "b", "c"}) client_.Publish(1, "", "q", body);
  EXPECT_EQ(broker_.Ready("q"), 0u);
  AnswerAll();
  EXPECT_EQ(broker_.Count().published, 3u);
  EXPECT_EQ(broker_.unfinished_bytes(), 0u);
  for (const char* body : {"a", "b", "c"}) {
    client_.Send(1, amqp::BasicGet{.queue = "q", .no_ack = true});
    AnswerAll();
    EXPECT_EQ(client_.NextMessage()->body, body);
  }
}

TEST_F(LateBackendTest, RoutingKeysAreCheckedWithoutTopicPermissionsInTheCatalog) {
  backend_.ForbidTopic(Right::kWrite, "amq.topic", "secret");
  client_.Publish(1, "amq.topic", "secret", "m");
  AnswerAll();
  EXPECT_THAT(CloseText(), HasSubstr("ACCESS_REFUSED"));
}

TEST_F(LateBackendTest, RequestCompletesAlthoughTheTopologyKeepsChanging) {
  client_.Send(1, amqp::QueueBind{.queue = "q", .exchange = "amq.topic", .routing_key = "k"});
  for (int i = 0; i < 3; ++i) {
    broker_.ChangeTopology();
    ++backend_.version;
    AnswerOne();
  }
  client_.Expect<amqp::QueueBindOk>(1);
}

TEST_F(LateBackendTest, NewVersionOfThePrincipalEndsCachedPermissions) {
  client_.Publish(1, "", "q", "a");
  AnswerAll();
  client_.Publish(1, "", "q", "b");
  backend_.Forbid(Right::kWrite, "amq.default");
  ++backend_.version;
  client_.Publish(1, "", "q", "c");
  AnswerAll();
  EXPECT_THAT(CloseText(), HasSubstr("ACCESS_REFUSED"));
  EXPECT_EQ(broker_.Ready("q"), 2u);
}

TEST_F(LateBackendTest, ConsumerEndsIfItsPermissionWasRevokedWhileItStarted) {
  client_.Send(1, amqp::BasicConsume{.queue = "q", .consumer_tag = "c"});  // Allowed, but late.
  backend_.Forbid(Right::kRead, "q");
  broker_.ChangeTopology();
  broker_.Run();
  AnswerAll();
  client_.Expect<amqp::BasicConsumeOk>(1);
  EXPECT_EQ(client_.Expect<amqp::BasicCancel>(1).consumer_tag, "c");
}

TEST_F(LateBackendTest, AnswersForAClosedConnectionAreDropped) {
  client_.Send(1, amqp::QueueDeclare{.queue = "never"});
  testing::TestClient other(&broker_);
  EXPECT_FALSE(other.Open());
  other.Disconnect();
  client_.Disconnect();
  AnswerAll();
  EXPECT_EQ(broker_.directory.Find("/", "never"), nullptr);
  EXPECT_EQ(broker_.registry.connections(), 0u);
}

TEST_F(LateBackendTest, ConnectionEndsWhenItsCredentialsExpire) {
  backend_.answers_late = false;
  backend_.expiry = broker_.platform().wall_now() + absl::Minutes(1);
  testing::TestClient other(&broker_);
  ASSERT_TRUE(other.Open());
  broker_.Pass(absl::Seconds(59));
  EXPECT_TRUE(other.HearsNothing());
  broker_.Pass(absl::Seconds(1));
  EXPECT_THAT(std::string(other.Expect<amqp::ConnectionClose>(0).reply_text), HasSubstr("expired"));
}

TEST_F(LateBackendTest, CredentialsExpireByTheCorrectedClock) {
  backend_.answers_late = false;
  backend_.expiry = broker_.platform().wall_now() + absl::Minutes(1);
  testing::TestClient other(&broker_);
  ASSERT_TRUE(other.Open());
  broker_.wall_zero -= absl::Hours(1);
  broker_.Pass(absl::Minutes(2));
  EXPECT_TRUE(other.HearsNothing());
  broker_.wall_zero += absl::Hours(1);
  broker_.Pass(absl::Seconds(30));
  EXPECT_THAT(std::string(other.Expect<amqp::ConnectionClose>(0).reply_text), HasSubstr("expired"));
}

TEST_F(LateBackendTest, UpdateSecretReplacesCredentialsThatExpire) {
  backend_.answers_late = false;
  backend_.expiry = broker_.platform().wall_now() + absl::Minutes(1);
  testing::TestClient other(&broker_);
  ASSERT_TRUE(other.Open());
  backend_.expiry = broker_.platform().wall_now() + absl::Minutes(2);
  other.Call<amqp::ConnectionUpdateSecretOk>(0,
                                             amqp::ConnectionUpdateSecret{.new_secret = "guest"});
  broker_.Pass(absl::Seconds(119));
  EXPECT_TRUE(other.HearsNothing());
  other.Send(0, amqp::ConnectionUpdateSecret{.new_secret = "wrong"});
  EXPECT_EQ(other.Expect<amqp::ConnectionClose>(0).reply_code, 530);
}

}  // namespace

}  // namespace warren::broker::amqp091
