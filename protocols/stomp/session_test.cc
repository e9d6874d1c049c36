// Whole STOMP connections with a broker in memory.
#include <optional>
#include <string>

#include "gtest/gtest.h"

#include "protocols/stomp/testing/test_client.h"

namespace warren::broker::stomp {
namespace {

// Returns the frames that have arrived, such as "RECEIPT 1, MESSAGE body, ERROR not_found 2".
std::string Received(TestClient& client) {
  std::string all;
  for (Frame frame = client.Next(); !frame.command.empty(); frame = client.Next()) {
    all += (all.empty() ? "" : ", ") + frame.command;
    if (frame.command == "MESSAGE") all += " " + std::string(frame.body.view());
    for (const char* header : {"message", "receipt-id"}) {
      if (frame.Find(header) != nullptr) all += " " + frame.Get(header);
    }
  }
  return all;
}

class StompSessionTest : public ::testing::Test {
 protected:
  StompSessionTest() { Reconnect(); }
  void Reconnect(const std::string& headers = "accept-version:1.2") {
    client_.emplace(&broker_);
    client_->Send("CONNECT\n" + headers);
    connected_ = client_->Next();
  }
  std::string Ask(const std::string& head, const std::string& body = "") {
    client_->Send(head, body);
    return Received(*client_);
  }
  // Sends a message to the queue, and returns its id for ACK.
  std::string Deliver(const std::string& queue, const std::string& body = "") {
    client_->Send("SEND\ndestination:" + queue, body);
    return client_->Next().Get("message-id");
  }
  void AnswerAll() {
    for (auto& answers = broker_.backend.late_answers; !answers.empty(); client_->Run()) {
      base::Callback<void()> answer = std::move(answers.front());
      answers.pop_front();
      answer();
    }
  }
  void RevokeTopic(const std::string& key) {
    broker_.backend.ForbidTopic(Right::kRead, "amq.topic", key);
    ++broker_.backend.version;
    for (const auto& [id, client] : broker_.replies.connections) client->OnPermissionsChanged();
  }
  bool IsOver() const { return client_->connection().IsOver(); }

  testing::InMemoryBroker broker_;
  std::optional<TestClient> client_;
  Frame connected_;
};

TEST_F(StompSessionTest, HighestCommonVersionIsChosen) {
  EXPECT_EQ(connected_.Get("version"), "1.2");
  Reconnect("accept-version:1.0,1.1,2.0");
  EXPECT_EQ(connected_.Get("version"), "1.1");
  Reconnect("login:guest");
  EXPECT_EQ(connected_.Get("version"), "1.0");
  Reconnect("accept-version:2.0");
  EXPECT_EQ(connected_.Get("message"), "Version mismatch");
  EXPECT_EQ(Ask("SEND\ndestination:q"), "ERROR Illegal command");
}

TEST_F(StompSessionTest, FailedLoginEndsTheConnection) {
  Reconnect("passcode:wrong");
  EXPECT_EQ(connected_.Get("message"), "Bad CONNECT");
  EXPECT_TRUE(IsOver());
}

TEST_F(StompSessionTest, HeartbeatsAreSentAndRequired) {
  Reconnect("accept-version:1.2\nheart-beat:2500,1");
  EXPECT_EQ(connected_.Get("heart-beat"), "1000,2000");
  const size_t before = client_->received_bytes();
  for (int i = 0; i < 12; ++i) {
    EXPECT_TRUE(i > 7 || !IsOver());
    broker_.Pass(absl::Milliseconds(500));
    client_->Run();
  }
  EXPECT_GT(client_->received_bytes(), before);
  EXPECT_TRUE(IsOver());
}

TEST_F(StompSessionTest, ReceiptsHaveTheOrderOfTheirFrames) {
  for (const char* head : {"SEND\ndestination:q\nreceipt:1", "BEGIN\ntransaction:t\nreceipt:2",
                           "SEND\ndestination:q\nreceipt:3"}) {
    client_->Feed(std::string(head) + "\n\n" + '\0');
  }
  EXPECT_EQ(Ask("DISCONNECT\nreceipt:4"), "RECEIPT 1, RECEIPT 2, RECEIPT 3, RECEIPT 4");
  EXPECT_EQ(broker_.Ready("q"), 2u);
  EXPECT_TRUE(IsOver());
}

TEST_F(StompSessionTest, RefusedMessageGetsAnErrorInsteadOfAReceipt) {
  const std::string send = "SEND\ndestination:q\nx-max-length:1\nx-overflow:reject-publish\n";
  EXPECT_EQ(Ask(send + "receipt:1"), "RECEIPT 1");
  EXPECT_EQ(Ask(send + "receipt:2"), "ERROR precondition_failed 2");
  EXPECT_TRUE(IsOver());
}

TEST_F(StompSessionTest, InvalidFrameKeepsTheConnectionButMalformedOneEndsIt) {
  EXPECT_EQ(Ask("SEND\nreceipt:1"), "ERROR Missing destination 1");
  EXPECT_EQ(Ask("COMMIT\ntransaction:t"), "ERROR Bad transaction");
  EXPECT_EQ(Ask("UNSUBSCRIBE\nid:1"), "ERROR No subscription found");
  EXPECT_EQ(Ask("HELLO"), "ERROR Bad command");
  EXPECT_EQ(Ask("SEND\nreceipt:2\nno colon"), "ERROR Malformed frame 2");
  EXPECT_TRUE(IsOver());
}

TEST_F(StompSessionTest, CumulativeAckCoversOnlyItsSubscription) {
  Ask("SUBSCRIBE\nid:a\ndestination:a\nack:client");
  Ask("SUBSCRIBE\nid:b\ndestination:b\nack:client");
  Deliver("a");
  Deliver("b");
  EXPECT_EQ(Ask("ACK\nid:" + Deliver("b")), "");
  client_.reset();
  EXPECT_EQ(broker_.Ready("a"), 1u);
  EXPECT_EQ(broker_.Ready("b"), 0u);
}

TEST_F(StompSessionTest, NackAndUnsubscribeRequeue) {
  Ask("SUBSCRIBE\nid:1\ndestination:q\nack:client-individual");
  EXPECT_EQ(Ask("NACK\nid:" + Deliver("q", "again")), "MESSAGE again");
  EXPECT_EQ(Ask("NACK\nrequeue:false\nid:" + Deliver("q")), "");
  EXPECT_EQ(Ask("UNSUBSCRIBE\nid:1\nreceipt:1"), "RECEIPT 1");
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(StompSessionTest, TransactionsAreIndependent) {
  for (const std::string name : {"kept", "dropped"}) {
    Ask("BEGIN\ntransaction:" + name);
    EXPECT_EQ(Ask("SEND\ndestination:q\ntransaction:" + name + "\nreceipt:" + name), "");
  }
  EXPECT_EQ(Ask("ABORT\ntransaction:dropped"), "");
  EXPECT_EQ(broker_.Ready("q"), 0u);
  EXPECT_EQ(Ask("COMMIT\ntransaction:kept\nreceipt:end"), "RECEIPT kept, RECEIPT end");
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(StompSessionTest, AbortedAckCanBeRepeated) {
  Ask("SUBSCRIBE\nid:1\ndestination:q\nack:client");
  const std::string id = Deliver("q");
  Ask("BEGIN\ntransaction:t");
  Ask("ACK\ntransaction:t\nid:" + id);
  Ask("ABORT\ntransaction:t");
  EXPECT_EQ(Ask("ACK\nreceipt:1\nid:" + id), "RECEIPT 1");
  EXPECT_EQ(Ask("ACK\nreceipt:2\nid:" + id), "ERROR precondition_failed 2");
  EXPECT_EQ(broker_.Ready("q"), 0u);
}

TEST_F(StompSessionTest, AbortedAckOfAnEndedSubscriptionIsRequeued) {
  Ask("SUBSCRIBE\nid:1\ndestination:q\nack:client");
  const std::string id = Deliver("q");
  Ask("BEGIN\ntransaction:t");
  Ask("ACK\ntransaction:t\nid:" + id);
  Ask("UNSUBSCRIBE\nid:1");
  Ask("SUBSCRIBE\nid:1\ndestination:other\nack:client");
  Ask("ABORT\ntransaction:t");
  EXPECT_EQ(broker_.Ready("q"), 1u);
}

TEST_F(StompSessionTest, QueueNameWithALineEndIsRefused) {
  EXPECT_EQ(Ask("SEND\nreceipt:1\ndestination:/queue/a\\nb"), "ERROR Invalid header 1");
}

TEST_F(StompSessionTest, MessageThatEndsBeforeItIsPublishedCountsOnce) {
  broker_.losses.Open("/");
  const auto refused = [this] {
    return broker_.losses.AccountOf("/").counts[LossReason::kRefused];
  };
  Ask("SEND\ndestination:/unknown/x");
  EXPECT_EQ(refused(), 1u);
  Ask("SEND\ndestination:/queue/q\nreply-to:/unknown/x");
  Ask("SUBSCRIBE\nid:1\ndestination:/unknown/x");
  EXPECT_EQ(refused(), 2u);
  Ask("SEND\ndestination:/queue/amq.reserved");
  EXPECT_TRUE(IsOver());
  EXPECT_EQ(refused(), 3u);
}

TEST_F(StompSessionTest, TemporaryQueueReceivesRepliesAndEndsWithTheConnection) {
  Ask("SUBSCRIBE\nid:1\ndestination:q");
  client_->Send("SEND\ndestination:q\nreply-to:/temp-queue/t");
  const std::string address = client_->Next().Get("reply-to");
  ASSERT_TRUE(address.starts_with("/reply-queue/amq.gen-")) << address;
  client_->Send("SEND\ndestination:" + address);
  EXPECT_EQ(client_->Next().Get("subscription"), "/temp-queue/t");
  client_.reset();
  EXPECT_EQ(broker_.directory.Find("/", address.substr(address.find("amq."))), nullptr);
}

TEST_F(StompSessionTest, DurableSubscriptionKeepsMessagesUntilItIsDeleted) {
  const std::string headers = "\nid:1\ndestination:/topic/k\ndurable:true\nauto-delete:false";
  Ask("SUBSCRIBE" + headers);
  Reconnect();
  Ask("SEND\ndestination:/topic/k", "kept");
  EXPECT_EQ(Ask("SUBSCRIBE" + headers), "MESSAGE kept");
  Ask("UNSUBSCRIBE" + headers);
  Ask("SEND\ndestination:/topic/k", "lost");
  EXPECT_EQ(Ask("SUBSCRIBE" + headers), "");
}

TEST_F(StompSessionTest, FramesWaitInOrderForALateBackend) {
  broker_.backend.answers_late = true;
  Reconnect();
  client_->Send("SUBSCRIBE\nid:1\ndestination:/topic/#");
  for (const std::string key : {"a", "b", "a"})
    client_->Send("SEND\ndestination:/topic/" + key, key);
  EXPECT_EQ(Received(*client_), "");
  AnswerAll();
  EXPECT_EQ(Received(*client_), "CONNECTED, MESSAGE a, MESSAGE b, MESSAGE a");
}

TEST_F(StompSessionTest, LateRefusalEndsTheConnection) {
  broker_.backend.answers_late = true;
  broker_.backend.ForbidTopic(Right::kWrite, "amq.topic", "k");
  EXPECT_EQ(Ask("SEND\ndestination:/topic/k\nreceipt:1"), "");
  AnswerAll();
  EXPECT_EQ(Received(*client_), "ERROR access_refused 1");
  EXPECT_TRUE(IsOver());
}

TEST_F(StompSessionTest, RevokedTopicPermissionEndsItsSubscriber) {
  for (const bool is_late : {false, true}) {
    const std::string key = is_late ? "late" : "early";
    broker_.backend.answers_late = is_late;
    Reconnect();
    client_->Send("SUBSCRIBE\nid:1\ndestination:/topic/" + key);
    const auto revoke = [this](const std::string& forbidden) {
      AnswerAll();
      Received(*client_);
      RevokeTopic(forbidden);
      AnswerAll();
      client_->Run();
      return Received(*client_);
    };
    EXPECT_EQ(revoke("other"), "");
    EXPECT_EQ(revoke(key), "ERROR access_refused");
    EXPECT_TRUE(IsOver());
  }
}

TEST_F(StompSessionTest, RevocationEndsASubscriptionInProgress) {
  for (int turns = 0; turns < 6; ++turns) {
    const std::string key = std::to_string(turns);
    Reconnect();
    client_->Feed("SUBSCRIBE\nid:1\ndestination:/topic/" + key + "\n\n" + '\0');
    for (int turn = 0; turn < turns; ++turn) broker_.Turn();
    RevokeTopic(key);
    broker_.replies.connections.clear();  // A real broker may have announced the binding already.
    EXPECT_EQ(Received(*client_), "ERROR access_refused") << "after " << turns << " turns";
  }
}

TEST_F(StompSessionTest, LateAnswerForAClientThatHasLeftHasNoEffect) {
  broker_.backend.answers_late = true;
  Ask("SUBSCRIBE\nid:1\ndestination:q");
  client_.emplace(&broker_);
  AnswerAll();
  EXPECT_EQ(broker_.directory.Find("/", "q"), nullptr);
  EXPECT_EQ(broker_.registry.connections(), 0u);
}

}  // namespace
}  // namespace warren::broker::stomp
