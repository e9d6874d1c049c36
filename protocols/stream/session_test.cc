// The cases that need control over time, the backend or the stream. tests/stream_protocol/ has the
// others.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/clients/super_streams.h"
#include "protocols/stream/connection.h"
#include "protocols/stream/testing/test_client.h"

namespace warren::broker::stream_protocol {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(StreamPropertiesTest, TableHasTheFirstValueOfEachKeyThatFits) {
  const std::string too_long(256, 'k');
  EXPECT_EQ(ToTable({{"a", "1"}, {too_long, "2"}, {"b", ""}, {"a", "3"}}).Unpack(),
            (amqp::Table{{"a", "1"}, {"b", ""}}));
  EXPECT_EQ(ToTable(StringMap(2 * amqp::kTableFieldsMax, {"a", "1"})).FindText("a"), "1");
}

class StreamSessionTest : public ::testing::Test {
 protected:
  StreamSessionTest() {
    client_.LogIn();
    client_.Send(Create{.stream = "s"});
    EXPECT_EQ(CodeOfNext<CreateResponse>(), Code::kOk);
  }

  template <typename Response>
  std::optional<Code> CodeOfNext() {
    const std::optional<Response> response = client_.Next<Response>();
    return response ? std::optional(response->code) : std::nullopt;
  }
  void Declare() {
    client_.Send(DeclarePublisher{.stream = "s"});
    ASSERT_EQ(CodeOfNext<DeclarePublisherResponse>(), Code::kOk);
  }
  static Publish Entries(uint64_t first, uint64_t count, std::string_view data = "x") {
    Publish publish;
    for (uint64_t i = 0; i < count; ++i) {
      publish.entries.push_back({stream::PublishingId(first + i), {.data = data}});
    }
    return publish;
  }
  size_t CountConfirms() {
    size_t count = 0;
    while (const auto confirm = client_.Next<PublishConfirm>())
      count += confirm->publishing_ids.size();
    return count;
  }
  void JoinGroup() {
    client_.Send(Subscribe{.stream = "s",
                           .credit = 9,
                           .properties = {{{"single-active-consumer", "true"}, {"name", "g"}}}});
    ASSERT_EQ(CodeOfNext<SubscribeResponse>(), Code::kOk);
  }

  StreamBroker broker_;
  TestClient client_{&broker_,
                     {.advertised_host = "",
                      .advertised_tls_host = "",
                      .unconfirmed_max = 100,
                      .unconfirmed_room_min = 25}};
};

TEST_F(StreamSessionTest, RequestsWaitForLatePermissionsAndKeepTheirOrder) {
  broker_.backend.answers_late = true;
  client_.Send(DeclarePublisher{.stream = "s"});
  client_.Send(Entries(1, 2));
  EXPECT_EQ(client_.frames(), 0U);
  broker_.AnswerPermissions();
  EXPECT_EQ(CodeOfNext<DeclarePublisherResponse>(), Code::kOk);
  EXPECT_EQ(CountConfirms(), 2U);
}

TEST_F(StreamSessionTest, ALateRefusalHasNoEffectBeforeItArrives) {
  broker_.backend.answers_late = true;
  broker_.backend.Forbid(Right::kWrite, "p1");
  client_.Send(CreateSuperStream{
      .super_stream = "x", .partitions = {"p0", "p1"}, .binding_keys = {"0", "1"}});
  broker_.AnswerPermissions();
  EXPECT_EQ(CodeOfNext<CreateSuperStreamResponse>(), Code::kAccessRefused);
  EXPECT_EQ(broker_.directory.Find("/", "p0"), nullptr);
}

TEST_F(StreamSessionTest, APermissionThatIsRevokedDuringARequestEndsThePublisher) {
  broker_.backend.answers_late = true;
  client_.Send(DeclarePublisher{.stream = "s"});
  for (auto& answer : std::exchange(broker_.backend.late_answers, {})) answer();
  broker_.backend.Forbid(Right::kWrite, "s");
  ++broker_.backend.version;
  client_.connection().OnPermissionsChanged();
  broker_.Run();
  broker_.AnswerPermissions();
  EXPECT_EQ(CodeOfNext<DeclarePublisherResponse>(), Code::kOk);
  EXPECT_EQ(CodeOfNext<MetadataUpdate>(), Code::kStreamNotAvailable);
}

TEST_F(StreamSessionTest, TooManyUnconfirmedEntriesStopTheConnection) {
  Declare();
  broker_.At("s").holds_answers = true;
  for (uint64_t first = 0; first < 180; first += 60) client_.Send(Entries(first, 60));
  EXPECT_EQ(broker_.At("s").chunks.size(), 120U);
  EXPECT_FALSE(client_.connection().WantsToRead());
  broker_.At("s").Answer();
  EXPECT_EQ(CountConfirms(), 120U);
  EXPECT_EQ(broker_.At("s").chunks.size(), 180U);
}

TEST_F(StreamSessionTest, AFrameThatWaitsForRoomIsRefusedWhenTheStreamIsDeleted) {
  Declare();
  broker_.At("s").room = 0;
  client_.Send(Entries(1, 1));
  broker_.directory.DeleteQueue(broker_.directory.Find("/", "s"), {}, [](const auto&) {});
  EXPECT_EQ(CodeOfNext<MetadataUpdate>(), Code::kStreamNotAvailable);
  EXPECT_EQ(client_.Next<PublishError>().value().entries.at(0).code, Code::kPublisherDoesNotExist);
  EXPECT_TRUE(client_.connection().WantsToRead());
}

TEST_F(StreamSessionTest, NoEntryIsStoredAfterOneWithAnUnknownOutcome) {
  Declare();
  broker_.At("s").holds_answers = true;
  client_.Send(Entries(1, 1));
  broker_.At("s").Answer(FakeStream::Kind::kUnknown);
  std::string next;
  AppendFrame(Entries(2, 1), &next);
  client_.Feed(next);
  EXPECT_EQ(client_.Next<PublishError>().value().entries.at(0).code, Code::kStreamNotAvailable);
  EXPECT_EQ(CodeOfNext<MetadataUpdate>(), Code::kStreamNotAvailable);
  EXPECT_EQ(broker_.At("s").chunks.size(), 1U);
}

TEST_F(StreamSessionTest, DeletePublisherIsAnsweredAfterItsConfirms) {
  Declare();
  broker_.At("s").holds_answers = true;
  client_.Send(Entries(1, 3));
  client_.Send(DeletePublisher{});
  EXPECT_EQ(client_.frames(), 0U);
  broker_.At("s").Answer();
  EXPECT_EQ(CountConfirms(), 3U);
  EXPECT_EQ(CodeOfNext<DeletePublisherResponse>(), Code::kOk);
}

TEST_F(StreamSessionTest, ConfirmsRespectTheFrameSize) {
  TestClient other(&broker_);
  other.LogIn({.frame_bytes_max = 100});
  other.Send(DeclarePublisher{.stream = "s"});
  ASSERT_TRUE(other.Next<DeclarePublisherResponse>());
  broker_.At("s").holds_answers = true;
  for (uint64_t first = 0; first < 15; first += 5) other.Send(Entries(first, 5));
  broker_.At("s").Answer();
  EXPECT_EQ(other.Next<PublishConfirm>().value().publishing_ids.size(), 10U);
  EXPECT_EQ(other.Next<PublishConfirm>().value().publishing_ids.front(), stream::PublishingId(10));
}

TEST_F(StreamSessionTest, IncompleteLargeFramesAreLimitedForAllConnections) {
  broker_.config.unfinished.shard_bytes_max = 3 << 20;
  const std::string data(2 << 20, 'x');
  std::string frame;
  AppendFrame(Entries(1, 1, data), &frame);
  const std::string_view begun = std::string_view(frame).substr(0, frame.size() - 1);
  Declare();
  TestClient idle(&broker_);
  idle.LogIn();
  idle.Feed(begun);
  EXPECT_FALSE(idle.connection().IsOver());
  client_.Feed(begun);
  EXPECT_EQ(idle.Next<Close>().value().code, Code::kFrameTooLarge);
  client_.Feed("x");
  EXPECT_EQ(CountConfirms(), 1U);
  EXPECT_EQ(broker_.unfinished_bytes(), 0U);
}

TEST_F(StreamSessionTest, AClientThatDoesNotReadGetsLittleOutput) {
  broker_.config.output_bytes_high = 10'000;
  broker_.config.output_bytes_max = 20'000;
  Declare();
  const std::string data(3000, 'x');
  client_.Send(Entries(1, 50, data));
  ASSERT_EQ(CountConfirms(), 50U);
  client_.reads = false;
  client_.Send(Subscribe{.stream = "s", .credit = 1000});
  EXPECT_LT(client_.connection().output_bytes(), 14'000U);
  for (int i = 0; i < 2000; ++i) client_.Send(Unsubscribe{.subscription_id = SubscriptionId{9}});
  EXPECT_LT(client_.connection().output_bytes(), 20'100U);
  client_.reads = true;
  client_.Run();
  EXPECT_EQ(client_.frames(), 1U + 50U + 2000U);
}

TEST_F(StreamSessionTest, SubscriptionsShareAFullSocket) {
  broker_.config.output_bytes_high = 1;
  Declare();
  client_.Send(Entries(1, 3));
  ASSERT_EQ(CountConfirms(), 3U);
  client_.reads = false;
  for (const SubscriptionId id : {SubscriptionId{1}, SubscriptionId{2}}) {
    client_.Send(Subscribe{.subscription_id = id, .stream = "s", .credit = 9});
  }
  client_.reads = true;
  ASSERT_TRUE(client_.Next<SubscribeResponse>() && client_.Next<SubscribeResponse>());
  std::vector<int> order;
  while (const auto deliver = client_.Next<Deliver>())
    order.push_back(static_cast<int>(deliver->subscription_id));
  EXPECT_THAT(order, ElementsAre(1, 2, 1, 2, 1, 2));
}

TEST_F(StreamSessionTest, AnUnansweredConsumerUpdateClosesTheConnection) {
  JoinGroup();
  broker_.Pass(absl::Seconds(59));
  EXPECT_FALSE(client_.connection().IsOver());
  broker_.Pass(absl::Seconds(1));
  EXPECT_TRUE(client_.connection().IsOver());
  EXPECT_TRUE(broker_.At("s").readers.empty());
}

TEST_F(StreamSessionTest, ALateAnswerToAnEarlierConsumerUpdateIsIgnored) {
  Declare();
  client_.Send(Entries(1, 1));
  ASSERT_EQ(CountConfirms(), 1U);
  JoinGroup();
  const ConsumerUpdate activation = client_.Next<ConsumerUpdate>().value();
  FakeStream::Reader& reader = *broker_.At("s").readers.at(0);
  reader.Tell([](auto& listener) { listener.OnTurn(false); });
  const ConsumerUpdate release = client_.Next<ConsumerUpdate>().value();
  client_.Send(ConsumerUpdateResponse{.correlation_id = activation.correlation_id});
  EXPECT_EQ(reader.stops, 0U);
  client_.Send(ConsumerUpdateResponse{.correlation_id = release.correlation_id});
  EXPECT_EQ(reader.stops, 1U);
  broker_.Pass(absl::Minutes(2));
  EXPECT_EQ(client_.frames(), 0U);
  EXPECT_FALSE(client_.connection().IsOver());
}

TEST_F(StreamSessionTest, HeartbeatsAreSentAndASilentClientIsClosed) {
  {
    TestClient other(&broker_);
    other.LogIn({.heartbeat_seconds = 2});
    for (int i = 0; i < 3; ++i) broker_.Pass(absl::Seconds(1));
    EXPECT_TRUE(other.Next<Heartbeat>());
    for (int i = 0; i < 3; ++i) broker_.Pass(absl::Seconds(1));
    EXPECT_TRUE(other.connection().IsOver());
  }
  EXPECT_THAT(broker_.registry.events(), Contains(HasSubstr("no heartbeat")));
}

TEST_F(StreamSessionTest, ARefusedLoginIsAnsweredAfterThreeSeconds) {
  TestClient other(&broker_);
  other.Send(SaslAuthenticate{.mechanism = "PLAIN", .data = {{"\0guest\0wrong", 12}}});
  other.Send(SaslAuthenticate{.mechanism = "PLAIN", .data = {{"\0guest\0guest", 12}}});
  broker_.Pass(absl::Seconds(2));
  EXPECT_FALSE(other.Next<SaslAuthenticateResponse>());
  broker_.Pass(absl::Seconds(1));
  EXPECT_EQ(other.Next<SaslAuthenticateResponse>().value().code, Code::kAuthenticationFailure);
  EXPECT_EQ(other.frames(), 0U);
  EXPECT_TRUE(other.connection().IsOver());
}

TEST_F(StreamSessionTest, ANewSecretIsRefusedWithoutAccessToTheVhost) {
  broker_.Apply(cluster::ClearPermission{.user = "guest", .vhost = "/"});
  client_.Send(SaslAuthenticate{.mechanism = "PLAIN", .data = {{"\0guest\0guest", 12}}});
  broker_.Pass(absl::Seconds(3));
  EXPECT_EQ(CodeOfNext<SaslAuthenticateResponse>(), Code::kVhostAccessRefused);
}

TEST_F(StreamSessionTest, AnExpiredTokenClosesTheConnectionUnlessItWasRenewed) {
  broker_.backend.expiry = broker_.platform().wall_now() + absl::Seconds(10);
  TestClient expiring(&broker_);
  TestClient renewing(&broker_);
  expiring.LogIn();
  renewing.LogIn();
  broker_.backend.expiry = *broker_.backend.expiry + absl::Hours(1);
  renewing.Send(SaslAuthenticate{.mechanism = "PLAIN", .data = {{"\0\0guest", 7}}});
  EXPECT_EQ(renewing.Next<SaslAuthenticateResponse>().value().code, Code::kOk);
  broker_.Pass(absl::Seconds(10));
  EXPECT_TRUE(expiring.connection().IsOver());
  EXPECT_FALSE(renewing.connection().IsOver());
}

TEST_F(StreamSessionTest, ASuperStreamThatCannotBeCompletedIsDeletedAgain) {
  broker_.Apply(
      cluster::SetVhostLimits{.vhost = "/", .limits = {.max_connections = {}, .max_queues = 2}});
  client_.Send(CreateSuperStream{
      .super_stream = "x", .partitions = {"p0", "p1"}, .binding_keys = {"0", "1"}});
  EXPECT_EQ(CodeOfNext<CreateSuperStreamResponse>(), Code::kPreconditionFailed);
  EXPECT_EQ(broker_.directory.Find("/", "p0"), nullptr);
  EXPECT_EQ(broker_.directory.topology()->FindVhost("/")->FindExchange("x"), nullptr);
}

TEST_F(StreamSessionTest, ASuperStreamIsCompletedAfterItsClientHasGone) {
  {
    TestClient other(&broker_);
    other.LogIn();
    std::string frame;
    AppendFrame(
        CreateSuperStream{
            .super_stream = "x", .partitions = {"b", "a"}, .binding_keys = {"0", "1"}},
        &frame);
    other.Feed(frame);
  }
  const auto topology = broker_.directory.topology();
  const auto partitions = PartitionsOf(*topology->FindVhost("/")->FindExchange("x"));
  ASSERT_EQ(partitions.size(), 2U);
  EXPECT_EQ(partitions[0]->destination, "b");
  EXPECT_EQ(partitions[1]->destination, "a");
}

}  // namespace
}  // namespace warren::broker::stream_protocol
