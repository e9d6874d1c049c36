#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "protocols/amqp091/testing/test_client.h"
#include "protocols/amqp10/testing/test_client.h"

namespace warren::broker::amqp10_protocol::session_test {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class Amqp10SessionTest : public ::testing::Test {
 protected:
  static constexpr int kSender = 0;
  static constexpr int kReceiver = 1;

  void SetUp() override {
    old_.Open();
    old_.OpenChannel(1);
    Declare("q");
    Connect();
  }
  void Connect(const std::string& open = "'client", int window = 10'000) {
    client_.emplace(&broker_);
    client_->Open(open);
    next_id_ = 0;
    Send(absl::StrCat("@begin [ - 0 ", window, " 10000"));
  }
  void Declare(const std::string& queue, const amqp::Table& arguments = {}) {
    const std::string table = amqp::EncodeTable(arguments);
    amqp::QueueDeclare declare = {};
    declare.queue = queue;
    declare.durable = true;
    declare.arguments = amqp::TableView(table);
    old_.Call<amqp::QueueDeclareOk>(1, declare);
  }
  std::optional<testing::HeardMessage> GetWithAmqp091(const std::string& queue) {
    amqp::BasicGet get = {};
    get.queue = queue;
    get.no_ack = true;
    old_.Send(1, get);
    return old_.NextMessage();
  }
  void Fill(int messages, const std::string& queue = "q") {
    for (int i = 0; i < messages; ++i) old_.Publish(1, "", queue, absl::StrCat("m", i));
  }

  std::string Send(const std::string& text) { return client_->Send(text); }
  std::string AttachSender(const std::string& target = "'/queues/q", int handle = kSender) {
    return Send(absl::StrCat("@attach [ 's ", handle, " false - - @source [ ] @target [ ", target,
                             " ] - - 0"));
  }
  std::string AttachReceiver(const std::string& source = "'/queues/q",
                             const std::string& modes = "- -") {
    return Send(
        absl::StrCat("@attach [ 'r 1 true ", modes, " @source [ ", source, " ] @target [ ]"));
  }
  std::string TransferOf(const std::string& sections, int handle = kSender,
                         const std::string& flags = "") {
    return absl::StrCat("@transfer [ ", handle, " ", next_id_++, " #t 0 ", flags, " ] ", sections);
  }
  std::string Publish(const std::string& sections, int handle = kSender) {
    return Send(TransferOf(sections, handle));
  }
  void AttachManagement() {
    Send(
        "@attach [ 'm 0 false 1 - @source [ '/management ] @target [ '/management ] - - 0 - - - { "
        ":paired true }");
    Send(
        "@attach [ 'm 1 true 1 - @source [ '/management ] @target [ '/management ] - - - - - - { "
        ":paired true }");
    Send(FlowOf(0, 100));
  }
  std::string Request(const std::string& method, const std::string& path,
                      const std::string& body = "-") {
    return Publish(
        absl::StrCat("@properties [ 'id - '", path, " '", method, " '$me ] @value ", body));
  }
  // `rest` is drain and echo.
  static std::string FlowOf(int seen, uint32_t credit, const std::string& rest = "") {
    return absl::StrCat("@flow [ - 10000 0 10000 1 ", seen, " ", credit, " - ", rest);
  }
  std::string Bodies() const {
    std::string bodies;
    for (const std::string& message : client_->messages())
      bodies += message.substr(message.size() - 2) + " ";
    return bodies;
  }

  testing::InMemoryBroker broker_;
  testing::TestClient old_{&broker_};
  std::optional<TestClient> client_;
  int next_id_ = 0;
};

// ---- Connections

TEST_F(Amqp10SessionTest, ARefusedClientLearnsTheReason) {
  EXPECT_THAT(TestClient(&broker_).Open("'c 'vhost:none"),
              ContainsRegex("@open .*@close .*:amqp:not-allowed 'vhost none not found"));
  EXPECT_THAT(TestClient(&broker_).Open("'c - 100"), HasSubstr(":amqp:frame-size-too-small"));
  EXPECT_THAT(TestClient(&broker_).Open("'c - - - 1"), HasSubstr("idle-time-out is 1 ms"));
  EXPECT_THAT(TestClient(&broker_).Open("'c", "wrong"),
              AllOf(HasSubstr("@outcome [ 1 ]"), Not(HasSubstr("@open"))));
}

TEST_F(Amqp10SessionTest, AMalformedFrameClosesTheConnection) {
  using std::string_literals::operator""s;
  for (const std::string& frame :
       {"\0\0\0\x08\x01\0\0\0"s, "\0\0\0\x08\xff\0\0\0"s, "\x7f\0\0\0\x02\0\0\0"s,
        TestClient::FrameOf("\0\x53\x13\xf0\0\0\0\5\xff\xff\xff\xff\x40"s),
        TestClient::FrameOf(FromText("@flow [ 'text ]")),
        TestClient::FrameOf(FromText("@begin [ - 0 1 1 ]"), 64)}) {
    Connect();
    client_->Feed(frame);
    EXPECT_THAT(client_->Take(),
                ContainsRegex("@close . @error . :amqp:(connection:framing|decode)-error"));
    EXPECT_TRUE(client_->connection().IsOver());
  }
}

// ---- Publishing

TEST_F(Amqp10SessionTest, TheBareMessageAndTheFooterSurviveADeadLetterExchange) {
  Declare(
      "first",
      {{"x-dead-letter-exchange", ""}, {"x-dead-letter-routing-key", "q"}, {"x-message-ttl", 0}});
  const std::string bare =
      "@properties [ L7 #guest - 'subject ] @application { 'k I1 'CC 'mail } @data #ab @data # "
      "@data #c @footer { :x-sum #1 }";
  AttachSender("'/queues/first");
  EXPECT_THAT(
      Publish("@header [ true 3 ] @annotations { :x-own [ 1 ] :x-exchange 'forged } " + bare),
      HasSubstr("@accepted"));
  broker_.Pass(absl::Seconds(1));
  AttachReceiver();
  EXPECT_THAT(Send(FlowOf(0, 1)),
              AllOf(HasSubstr("@header [ true 3 - false 0 ]"),
                    HasSubstr(":x-opt-deaths [ { :count 1 :reason :expired :queue 'first"),
                    HasSubstr(":x-first-death-queue 'first"), HasSubstr(":x-own [ 1 ]"),
                    Not(HasSubstr("forged"))));
  EXPECT_TRUE(client_->messages().at(0).ends_with(FromText(bare)));
  Send("@detach [ 1 true");
  const auto converted = GetWithAmqp091("q");
  EXPECT_EQ(converted->body, "abc");
  EXPECT_EQ(converted->properties.message_id, "7");
}

TEST_F(Amqp10SessionTest, OutcomesTellWhatBecameOfAMessage) {
  Declare("full", {{"x-max-length", 0}, {"x-overflow", "reject-publish"}});
  AttachSender("-");
  const auto to = [this](const std::string& address) {
    return Publish("@properties [ - - " + address + " ] @data #m");
  };
  EXPECT_THAT(to("'/queues/q"), HasSubstr("@disposition [ true 0 - true @accepted"));
  EXPECT_THAT(to("'/queues/none"), HasSubstr("@released"));
  EXPECT_THAT(to("'/queues/full"), HasSubstr("{ :reason :maxlen :queue 'full }"));
  EXPECT_THAT(to("'/exchanges/none"), HasSubstr("@rejected [ @error [ :amqp:not-found"));
  EXPECT_THAT(to("-"), HasSubstr("@rejected [ @error [ :amqp:precondition-failed"));
  for (int i = 0; i < 3; ++i)
    client_->Feed(
        TestClient::FrameOf(FromText(TransferOf("@properties [ - - '/queues/q ] @data #m"))));
  EXPECT_EQ(client_->Take(), "@disposition [ true 5 7 true @accepted [ ] ]\n");
}

TEST_F(Amqp10SessionTest, AMalformedMessageIsRejectedAndItsLinkContinues) {
  AttachSender();
  for (const char* const sections :
       {"@data #m @properties [ - #admin ]", "@header [ ]", "@value '\xff",
        "@annotations { 'x-a 1 } @data #m", "@data 'text", "@121 #m",
        "@properties [ - [ 97 ] ] @data #m", "@annotations { :x-cc [ 1 ] } @data #m"})
    EXPECT_THAT(Publish(sections), HasSubstr("@rejected")) << sections;
  EXPECT_THAT(Publish("@properties [ - #" + std::string(300, 'a') + " ] @data #m"),
              HasSubstr("@rejected"));
  Send(TransferOf("@data #m", kSender, "false true"));
  EXPECT_THAT(Send("@transfer [ 0 - - - - - - - - true ]"), IsEmpty());
  EXPECT_THAT(Publish("@data #m"), HasSubstr("@accepted"));
  EXPECT_EQ(broker_.Ready("q"), 1u);
  EXPECT_EQ(broker_.unfinished_bytes(), 0u);
}

TEST_F(Amqp10SessionTest, AQueueWithoutRoomStopsOnlyItsLinksAndLosesNothingAtTheClose) {
  Fill(1);
  broker_.handles.SetRoom(0);
  AttachSender();
  for (int i = 0; i < 170; ++i)
    EXPECT_THAT(Send(TransferOf("@data #m", kSender, "true")), IsEmpty());
  AttachReceiver();
  EXPECT_THAT(Send(FlowOf(0, 1)), HasSubstr("@transfer"));
  EXPECT_THAT(Send("@close [ ]"), IsEmpty());
  broker_.handles.SetRoom(10);
  Fill(1);  // The queue reports room after its next command.
  EXPECT_THAT(client_->Take(), HasSubstr("@close [ ]"));
  EXPECT_EQ(broker_.Ready("q"), 172u);
}

TEST_F(Amqp10SessionTest, ALinkWhoseLargeMessagesWaitLosesItsCredit) {
  Fill(1);
  broker_.handles.SetRoom(0);
  AttachSender();
  std::string answers;
  for (int i = 0; i < 25; ++i) answers += Publish("@data #" + std::string(100'000, 'm'));
  EXPECT_THAT(answers, ContainsRegex("@flow . [0-9 ]* 0 [0-9]+ 0[^0-9]"));
  broker_.handles.SetRoom(1000);
  Fill(1);  // The queue reports room after its next command.
  EXPECT_THAT(client_->Take(), ContainsRegex("@flow . [0-9 ]* 0 25 1[0-9][0-9]"));
  EXPECT_EQ(broker_.Ready("q"), 27u);
}

TEST_F(Amqp10SessionTest, UnfinishedMessagesOfAllLinksShareALimit) {
  broker_.config.message_bytes_max = 1 << 20;
  broker_.config.unfinished.connection_bytes_max = 2 << 20;
  Connect();
  const std::string part = " @data #" + std::string(100'000, 'm');
  for (int link = 0; link < 100; ++link) {
    Send(absl::StrCat("@attach [ 's", link, " ", link,
                      " false - - @source [ ] @target [ '/queues/q ] - - 0"));
    Send(TransferOf(part, link, "false true"));
    EXPECT_LE(broker_.unfinished_bytes(), 2u << 20);
  }
  EXPECT_THAT(Send("@transfer [ 0 ]"), HasSubstr("too many large messages are incomplete"));
  EXPECT_THAT(Send("@transfer [ 99 ]"), HasSubstr("@accepted"));
}

TEST_F(Amqp10SessionTest, IdsWrapAndARangeMayCoverAllOfThem) {
  client_.emplace(&broker_);
  client_->Open();
  Send("@begin [ - 4294967295 10000 10000");
  Send("@attach [ 's 0 false - - @source [ ] @target [ '/queues/q ] - - 4294967295");
  for (const char* const id : {"4294967295", "0"})
    EXPECT_THAT(Send(absl::StrCat("@transfer [ 0 ", id, " #t 0 ] @data #m")),
                HasSubstr(absl::StrCat("true ", id, " - true @accepted")));
  AttachReceiver();
  Send(FlowOf(0, UINT32_MAX));
  EXPECT_EQ(client_->messages().size(), 2u);
  Send("@disposition [ true 0 4294967295 true @accepted [ ]");
  EXPECT_THAT(Send("@detach [ 1 true"), Not(HasSubstr("@error")));
}

TEST_F(Amqp10SessionTest, AnAlarmClosesTheWindowWhileConsumersContinue) {
  Fill(1);
  AttachSender();
  AttachReceiver();
  client_->connection().SetBlocked("low on memory");
  EXPECT_THAT(client_->Take(), HasSubstr("@flow [ 0 0 "));
  EXPECT_THAT(Publish("@data #late"), HasSubstr("@accepted"));
  EXPECT_THAT(Send(FlowOf(0, 1)), HasSubstr("@transfer"));
  client_->connection().SetBlocked("");
  EXPECT_THAT(client_->Take(), HasSubstr("@flow [ 1 400 "));
}

TEST_F(Amqp10SessionTest, ANewConnectionCannotPublishDuringAnAlarmButCanManage) {
  client_->connection().SetBlocked("low on disk space");
  AttachManagement();
  EXPECT_THAT(Request("DELETE", "/queues/q/messages"), HasSubstr("'200"));
  AttachSender("'/queues/q", 2);
  EXPECT_THAT(Publish("@data #m", 2), HasSubstr(":amqp:link:transfer-limit-exceeded"));
  EXPECT_EQ(broker_.Ready("q"), 0u);
}

TEST_F(Amqp10SessionTest, ATransactedConsumerCanCommitDuringAnAlarm) {
  AttachSender();
  Send("@attach [ 'c 2 false - - @source [ ] @coordinator [ ] - - 0");
  client_->connection().SetBlocked("low on memory");
  EXPECT_EQ(client_->Take(), "@flow [ 0 400 0 4294967295 0 0 0 ]\n");  // A window, but no credit.
  EXPECT_THAT(Publish("@application { 'a '" + std::string(5000, 'a') + " } @value @declare [ ]", 2),
              HasSubstr("@rejected"));
}

TEST_F(Amqp10SessionTest, AMessageThatNeedsAWholeTurnIsPublished) {
  std::vector<VhostTurns::Task> later;
  broker_.router.turns().Begin(
      [&later](VhostTurns::Task task) { later.push_back(std::move(task)); });
  AttachSender();
  for (int i = 0; i < 2; ++i) Publish("@value '" + std::string(110'000, 'a'));
  EXPECT_EQ(broker_.Ready("q"), 1u);
  for (VhostTurns::Task& task : std::exchange(later, {})) task();
  Send("@flow [ - 10000 0 10000");
  EXPECT_EQ(broker_.Ready("q"), 2u);
}

TEST_F(Amqp10SessionTest, MessagesBehindARequestAreParsedInTurns) {
  std::vector<VhostTurns::Task> later;
  broker_.router.turns().Begin(
      [&later](VhostTurns::Task task) { later.push_back(std::move(task)); });
  AttachSender("-");
  client_->Feed(
      TestClient::FrameOf(FromText("@attach [ 'r 1 true - - @source [ '/queues/q ] @target [ ]")));
  for (int i = 0; i < 3; ++i)
    client_->Feed(
        TestClient::FrameOf(FromText(TransferOf("@value '" + std::string(110'000, 'a')))));
  for (int i = 0; i < 3; ++i) {
    const std::vector<std::string> parts = absl::StrSplit(client_->Take(), "@rejected");
    EXPECT_EQ(parts.size(), 2u) << i;
    for (VhostTurns::Task& task : std::exchange(later, {})) task();
  }
}

TEST_F(Amqp10SessionTest, AnswersThatTheClientDoesNotTakeAreLimited) {
  AttachManagement();
  Send(FlowOf(0, 0));
  Send(
      "@attach [ 'm 2 false 1 - @source [ '/management ] @target [ '/management ] - - 0 - - - { "
      ":paired true }");
  std::string answer;
  for (int i = 0; i < 11; ++i)
    answer = Publish(
        "@properties [ '" + std::string(100'000, 'a') + " - '/queues/q 'GET '$me ] @value -",
        i % 2 * 2);
  EXPECT_THAT(answer, AllOf(HasSubstr("@end"), HasSubstr("wait for credit")));
}

TEST_F(Amqp10SessionTest, AScheduledMessageCannotEvadeALengthLimit) {
  Declare("short", {{"x-max-length", 1}});
  AttachSender("'/queues/short");
  EXPECT_THAT(Publish(absl::StrCat("@annotations { :x-opt-delivery-time T",
                                   absl::ToUnixMillis(broker_.platform().wall_now()) + 5000,
                                   " } @data #m")),
              HasSubstr("takes no scheduled messages"));
}

TEST_F(Amqp10SessionTest, MessagesKeepTheirOrderWhileAPermissionIsPending) {
  AttachSender();
  broker_.backend.answers_late = true;
  ++broker_.backend.version;
  for (const char* const body : {"m0", "m1", "m2"})
    EXPECT_THAT(Publish(absl::StrCat("@data #", body)), IsEmpty());
  broker_.backend.answers_late = false;
  for (auto& answer : std::exchange(broker_.backend.late_answers, {})) answer();
  EXPECT_THAT(client_->Take(), HasSubstr("@accepted"));
  AttachReceiver();
  Send(FlowOf(0, 10));
  EXPECT_EQ(Bodies(), "m0 m1 m2 ");
}

TEST_F(Amqp10SessionTest, TimesOfAMessageAreObeyed) {
  const int64_t now = absl::ToUnixMillis(broker_.platform().wall_now());
  AttachSender();
  Publish(absl::StrCat("@properties [ - - - - - - - - T", now + 1000, " ] @data #m0"));
  Publish(absl::StrCat("@annotations { :x-opt-delivery-time T", now + 5000, " } @data #m1"));
  Publish("@header [ false - 9000 ] @data #m2");
  broker_.Pass(absl::Seconds(2));
  AttachReceiver();
  EXPECT_THAT(Send(FlowOf(0, 10)), HasSubstr("@header [ false - 7000 true 0 ]"));
  EXPECT_EQ(Bodies(), "m2 ");
  broker_.Pass(absl::Seconds(4));
  client_->Take();
  EXPECT_EQ(Bodies(), "m2 m1 ");
}

// ---- Consuming

TEST_F(Amqp10SessionTest, DrainUsesUpTheCreditAfterTheReadyMessages) {
  Fill(3);
  AttachReceiver();
  EXPECT_THAT(Send(FlowOf(0, 0, "false true")), HasSubstr(" 1 0 0 3 false ]"));
  EXPECT_THAT(Send(FlowOf(0, 10, "true")), HasSubstr(" 1 10 0 0 true ]"));
  EXPECT_EQ(Bodies(), "m0 m1 m2 ");
  Fill(1);
  EXPECT_THAT(client_->Take(), IsEmpty());
  EXPECT_THAT(Send(FlowOf(10, UINT32_MAX)), HasSubstr("@transfer"));
}

TEST_F(Amqp10SessionTest, ADrainDoesNotOvertakeARelease) {
  Fill(2);
  AttachReceiver();
  Send(FlowOf(0, 1));
  client_->Feed(TestClient::FrameOf(FromText("@disposition [ true 0 - true @released [ ]")));
  Send(FlowOf(1, 1, "true"));
  EXPECT_EQ(Bodies(), "m0 m0 ");
}

TEST_F(Amqp10SessionTest, UnsentMessagesAreMarkedSinceAnotherConsumerMayHaveLaterOnes) {
  for (const std::string& stop : {FlowOf(1, 0), std::string("@detach [ 1 true")}) {
    Connect("'client", /*window=*/1);
    Fill(3);
    AttachReceiver("'/queues/q", "1 -");
    Send("@flow [ 0 1 0 10000 1 0 2");
    EXPECT_EQ(GetWithAmqp091("q").value().body, "m2");
    EXPECT_THAT(Send(stop), Not(HasSubstr("@transfer")));
    const testing::HeardMessage late = GetWithAmqp091("q").value();
    EXPECT_EQ(late.body, "m1");
    EXPECT_TRUE(late.redelivered) << stop;
  }
}

TEST_F(Amqp10SessionTest, MessagesForWithdrawnCreditReturnInOrderAndHaveNotFailed) {
  Declare("strict", {{"x-queue-type", "quorum"}, {"x-delivery-limit", 0}});
  Connect("'client", /*window=*/1);
  Fill(4, "strict");
  AttachReceiver("'/queues/strict");
  Send("@flow [ 0 1 0 10000 1 0 4");
  Send(FlowOf(1, 0));
  EXPECT_THAT(Send(FlowOf(1, 3)), HasSubstr("@header [ false - - false 0 ]"));
  EXPECT_EQ(Bodies(), "m0 m1 m2 m3 ");
}

TEST_F(Amqp10SessionTest, UnsentMessagesDoNotWaitForADelayedRetry) {
  for (const char* const type : {"all", "returned", "failed"}) {
    Declare(type, {{"x-queue-type", "quorum"},
                   {"x-delayed-retry-type", type},
                   {"x-delayed-retry-min", 3'600'000}});
    for (const std::string& stop : {FlowOf(1, 0), std::string("@detach [ 1 true")}) {
      Connect("'client", /*window=*/1);
      Fill(2, type);
      AttachReceiver(absl::StrCat("'/queues/", type), "1 -");
      Send("@flow [ 0 1 0 10000 1 0 2");
      Send(stop);
      EXPECT_EQ(GetWithAmqp091(type).value().body, "m1") << type << stop;
    }
  }
}

TEST_F(Amqp10SessionTest, UnsentMessagesDoNotWaitForADelayedRetryThatWasSetAfterTheAttach) {
  Declare("late", {{"x-queue-type", "quorum"}});
  Connect("'client", /*window=*/1);
  Fill(2, "late");
  AttachReceiver("'/queues/late", "1 -");
  Send("@flow [ 0 1 0 10000 1 0 2");
  const amqp::Table retry = {{"delayed-retry-type", "all"}, {"delayed-retry-min", 3'600'000}};
  broker_.Apply(cluster::PutPolicy{
      .policy = {.vhost = "/", .name = "retry", .pattern = "late", .definition = retry}});
  broker_.backend.Forbid(Right::kRead, "late");
  ++broker_.backend.version;
  client_->connection().OnPermissionsChanged();
  EXPECT_THAT(client_->Take(), HasSubstr("amqp:unauthorized-access"));
  EXPECT_EQ(broker_.Ready("late"), 1u);
}

TEST_F(Amqp10SessionTest, UnsentMessagesOfARevokedSingleActiveConsumerAreMarked) {
  Declare("single", {{"x-single-active-consumer", true}});
  Connect("'client", /*window=*/1);
  Fill(2, "single");
  AttachReceiver("'/queues/single", "1 -");
  Send("@flow [ 0 1 0 10000 1 0 2");
  amqp::BasicConsume next = {};
  next.queue = "single";
  old_.Call<amqp::BasicConsumeOk>(1, next);
  broker_.backend.Forbid(Right::kRead, "single");
  ++broker_.backend.version;
  client_->connection().OnPermissionsChanged();
  EXPECT_THAT(client_->Take(), HasSubstr("amqp:unauthorized-access"));
  const testing::HeardMessage unsent = old_.NextMessage().value();
  EXPECT_EQ(unsent.body, "m1");
  EXPECT_TRUE(unsent.redelivered);
}

TEST_F(Amqp10SessionTest, UnsentMessagesOfASingleActiveConsumerReturnInOrderAndUnmarked) {
  Declare("single", {{"x-single-active-consumer", true}});
  for (const char* const modes : {"- -", "1 -"}) {
    Connect("'client", /*window=*/1);
    Fill(4, "single");
    AttachReceiver("'/queues/single", modes);
    Send("@flow [ 0 1 0 10000 1 0 4");
    EXPECT_EQ(Bodies(), "m0 ");
    EXPECT_THAT(Send(FlowOf(1, 0, "false true")),
                AllOf(HasSubstr(" 4294967295 1 1 0 "), Not(HasSubstr("@transfer"))));
    EXPECT_THAT(Send(FlowOf(1, 3)), Not(HasSubstr("@header [ false - - false")));
    EXPECT_EQ(Bodies(), "m0 m1 m2 m3 ");
    Send("@disposition [ true 0 4294967295 true @accepted [ ]");
    Send("@detach [ 1 true");
    EXPECT_EQ(broker_.Ready("single"), 0u);
  }
}

TEST_F(Amqp10SessionTest, ALargeMessageRespectsTheFrameSizeAndTheWindow) {
  Connect("'client - 512", /*window=*/2);
  old_.Publish(1, "", "q", std::string(5000, 'x'));
  AttachReceiver();
  EXPECT_EQ(std::ranges::count(Send("@flow [ 0 2 0 10000 1 0 1"), '\n'), 2);
  EXPECT_THAT(client_->messages(), IsEmpty());
  Send("@flow [ 2 100 0 10000");
  EXPECT_TRUE(client_->messages().at(0).ends_with(std::string(5000, 'x')));
}

TEST_F(Amqp10SessionTest, OutcomesOfAConsumerReachTheQueue) {
  Fill(1);
  AttachReceiver("'/queues/q", "- 1");
  Send(FlowOf(0, 10));
  EXPECT_THAT(Send("@disposition [ true 0 - true @released [ ]"),
              HasSubstr("@header [ false - - false 0 ]"));
  EXPECT_THAT(Send("@disposition [ true 1 - true @modified [ true ]"),
              HasSubstr("@header [ false - - false 1 ]"));
  EXPECT_THAT(Send("@disposition [ true 2 - false"), IsEmpty());
  EXPECT_EQ(Send("@disposition [ true 2 - false @accepted [ ]"),
            "@disposition [ false 2 - true @accepted [ ] ]\n");
  Send("@detach [ 1 true");
  EXPECT_EQ(broker_.Ready("q"), 0u);
}

TEST_F(Amqp10SessionTest, AfterATimeoutTheLinkContinuesWhenItHasSettled) {
  Declare("slow", {{"x-queue-type", "quorum"}, {"x-consumer-timeout", 60'000}});
  old_.Publish(1, "", "slow", "m0");
  AttachReceiver("'/queues/slow");
  Send(FlowOf(0, 10));
  broker_.Pass(absl::Seconds(120));
  EXPECT_EQ(client_->Take(), "@disposition [ false 0 - false @released [ ] ]\n");
  Send("@disposition [ true 0 - true @released [ ]");
  EXPECT_EQ(Bodies(), "m0 m0 ");
}

TEST_F(Amqp10SessionTest, LinksEndWithTheirQueueAndADynamicQueueWithItsLink) {
  EXPECT_THAT(AttachReceiver("'/queues/none"),
              ContainsRegex(
                  "@attach . 'r 1 false 2 0 - @target.*@detach . 1 true @error . :amqp:not-found"));
  Send("@detach [ 1 true");
  EXPECT_THAT(AttachReceiver("- - - - true"), HasSubstr("'/queues/amq.dyn-client-r-"));
  EXPECT_EQ(broker_.directory.topology()->FindVhost("/")->queue_count(), 2u);
  Send("@detach [ 1 true");
  EXPECT_EQ(broker_.directory.topology()->FindVhost("/")->queue_count(), 1u);
  AttachSender();
  AttachReceiver();
  broker_.directory.DeleteQueue(broker_.directory.Find("/", "q"), {}, nullptr);
  EXPECT_THAT(client_->Take(),
              AllOf(HasSubstr("@detach [ 0 true @error [ :amqp:resource-deleted"),
                    HasSubstr("@detach [ 1 true @error [ :amqp:resource-deleted")));
}

// ---- Transactions

TEST_F(Amqp10SessionTest, ATransactionTakesEffectAtItsCommit) {
  Fill(1);
  AttachSender();
  AttachReceiver();
  Send(FlowOf(0, 1));
  Send("@attach [ 'c 2 false - - @source [ ] @coordinator [ ] - - 0");
  EXPECT_THAT(Publish("@value @declare [ ]", 2), HasSubstr("@declared [ #1 ]"));
  Send(TransferOf("@data #m1", kSender, "false false - @txn [ #1 ]"));
  Send("@disposition [ true 0 - false @txn [ #1 @accepted [ ] ]");
  EXPECT_THAT(Publish("@value @discharge [ #1 true ]", 2), HasSubstr("@accepted"));
  EXPECT_EQ(broker_.Ready("q"), 0u);

  Publish("@value @declare [ ]", 2);
  EXPECT_THAT(Send(TransferOf("@data #m2", kSender, "false false - @txn [ #2 ]")),
              HasSubstr("@txn [ #2 @accepted"));
  Send("@disposition [ true 0 - false @txn [ #2 @accepted [ ] ]");
  EXPECT_EQ(broker_.Ready("q"), 0u);
  EXPECT_THAT(Publish("@value @discharge [ #2 ]", 2),
              HasSubstr("@disposition [ false 0 - true @accepted"));
  EXPECT_THAT(Publish("@value @discharge [ #2 ]", 2), HasSubstr(":amqp:transaction:unknown-id"));
  client_.reset();
  EXPECT_EQ(broker_.Ready("q"), 1u);
  EXPECT_EQ(GetWithAmqp091("q")->body, "m2");
}

TEST_F(Amqp10SessionTest, ATransactionThatHasLostAPartIsRolledBack) {
  AttachSender();
  Send("@attach [ 'c 2 false - - @source [ ] @coordinator [ ] - - 0");
  const std::vector<std::function<void(const std::string&)>> faults = {
      [&](const std::string& state) {
        Send(TransferOf("@header [ ]", kSender, "false false - " + state));
      },
      [&](const std::string& state) { Send("@disposition [ true 0 - true " + state); },
      [&](const std::string& state) {
        client_->Send("@begin [ - 0 10 10", 1);
        client_->Send("@attach [ 's 0 false - - @source [ ] @target [ '/queues/q ] - - 0", 1);
        client_->Send("@transfer [ 0 0 #t 0 false false - " + state + " ] @data #m", 1);
      }};
  for (size_t i = 0; i < faults.size(); ++i) {
    const std::string state = absl::StrCat("@txn [ #", i + 1, " @accepted [ ] ]");
    Publish("@value @declare [ ]", 2);
    Send(TransferOf("@data #m", kSender, "false false - " + state));
    faults[i](state);
    EXPECT_THAT(Publish(absl::StrCat("@value @discharge [ #", i + 1, " ]"), 2),
                HasSubstr(":amqp:transaction:rollback"))
        << i;
  }
  EXPECT_EQ(broker_.Ready("q"), 0u);
}

TEST_F(Amqp10SessionTest, ATransactionWhoseQueueWasDeletedIsRolledBack) {
  AttachSender();
  Send("@attach [ 'c 2 false - - @source [ ] @coordinator [ ] - - 0");
  Publish("@value @declare [ ]", 2);
  EXPECT_THAT(Send(TransferOf("@data #m", kSender, "false false - @txn [ #1 ]")),
              HasSubstr("@txn [ #1 @accepted"));
  Send("@detach [ 0 true");
  broker_.directory.DeleteQueue(broker_.directory.Find("/", "q"), {}, nullptr);
  client_->Take();
  EXPECT_THAT(Publish("@value @discharge [ #1 ]", 2), HasSubstr(":amqp:transaction:rollback"));
}

// ---- Management

TEST_F(Amqp10SessionTest, RequestsThatAreAnsweredAtOnceGetCreditAgain) {
  AttachManagement();
  for (int i = 0; i < 20; ++i) EXPECT_THAT(Request("GET", "/queues/none"), HasSubstr("'404")) << i;
}

// ---- Permissions

TEST_F(Amqp10SessionTest, EveryUseNeedsItsPermission) {
  const auto request = [this](const std::string& method, const std::string& path,
                              const std::string& body) {
    AttachManagement();
    return Request(method, path, body);
  };
  const std::string binding =
      "{ 'source 'amq.direct 'destination_queue 'q 'binding_key 'k 'arguments { } }";
  const std::vector<std::function<std::string()>> uses = {
      [&] { return AttachSender(); },
      [&] { return AttachSender("'/exchanges/amq.direct"); },
      [&] { return AttachSender("'new"); },
      [&] { return AttachSender("-"), Publish("@properties [ - - '/queues/q ] @data #m"); },
      [&] { return AttachReceiver(); },
      [&] { return AttachReceiver("'/topic/a"); },
      [&] { return AttachReceiver("- - - - true"); },
      [&] { return request("GET", "/queues/q", "-"); },
      [&] { return request("PUT", "/queues/r", "{ }"); },
      [&] { return request("DELETE", "/queues/q", "-"); },
      [&] { return request("DELETE", "/queues/q/messages", "-"); },
      [&] { return request("PUT", "/exchanges/x", "{ }"); },
      [&] { return request("DELETE", "/exchanges/x", "-"); },
      [&] { return request("POST", "/bindings", binding); },
      [&] { return request("GET", "/bindings?src=amq.direct&dstq=q&key=k", "-"); },
      [&] { return request("DELETE", "/bindings/src=amq.direct;dstq=q;key=k;args=", "-"); }};
  broker_.backend.ForbidEverything();
  for (size_t i = 0; i < uses.size(); ++i) {
    Connect();
    EXPECT_THAT(uses[i](), HasSubstr("@end [ @error [ :amqp:unauthorized-access")) << i;
  }
}

TEST_F(Amqp10SessionTest, AnAlternateExchangeNeedsAPermission) {
  broker_.backend.Forbid(Right::kWrite, "amq.fanout");
  AttachManagement();
  EXPECT_THAT(Request("PUT", "/exchanges/x", "{ 'arguments { 'alternate-exchange 'amq.fanout } }"),
              HasSubstr(":amqp:unauthorized-access"));
}

TEST_F(Amqp10SessionTest, CopiesAndTheUserIdAreChecked) {
  broker_.backend.ForbidTopic(Right::kWrite, "amq.topic", "secret");
  AttachSender("'/exchanges/amq.topic/open");
  EXPECT_THAT(Publish("@properties [ - #admin ] @data #m"),
              HasSubstr("@detach [ 0 true @error [ :amqp:unauthorized-access"));
  AttachSender("'/exchanges/amq.topic/open", 2);
  EXPECT_THAT(Publish("@annotations { :x-cc [ 'secret ] } @data #m", 2),
              HasSubstr("@end [ @error [ :amqp:unauthorized-access"));
}

TEST_F(Amqp10SessionTest, ARevokedPermissionEndsTheSession) {
  for (const bool sends : {true, false}) {
    Connect();
    sends ? AttachSender() : AttachReceiver();
    broker_.backend.Forbid(sends ? Right::kWrite : Right::kRead, sends ? "amq.default" : "q");
    ++broker_.backend.version;
    client_->connection().OnPermissionsChanged();
    EXPECT_THAT(client_->Take(), HasSubstr("@end [ @error [ :amqp:unauthorized-access"));
  }
}

}  // namespace
}  // namespace warren::broker::amqp10_protocol::session_test
