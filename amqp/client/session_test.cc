#include "amqp/client/session.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "amqp/client/error.h"
#include "amqp/client/testing/scripted_session.h"
#include "amqp/sasl.h"
#include "tests/support/status_matchers.h"

namespace warren::amqp::client {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::warren::testing::StatusIs;

constexpr ConnectionStart kStart{.version_major = 0,
                                 .version_minor = 9,
                                 .server_properties = {},
                                 .mechanisms = "PLAIN AMQPLAIN",
                                 .locales = "en_US"};

template <typename M>
M MethodOf(const FrameView& frame) {
  const absl::StatusOr<Method> method = DecodeMethod(frame.payload);
  EXPECT_TRUE(method.ok());
  return std::get<M>(*method);
}

TEST(ClientSessionTest, BeginsWithTheProtocolHeader) {
  ScriptedSession session;
  session->Start(session.now);
  EXPECT_EQ(session.Written(), kProtocolHeader);
}

TEST(ClientSessionTest, LogsInWithTheConfiguredCredentials) {
  ConnectionOptions options;
  options.username = "anna";
  options.password = base::Secret("secret");
  options.connection_name = "test";
  ScriptedSession session(options);
  session->Start(session.now);
  session.Say(0, kStart);
  const auto frames = session.Frames();
  ASSERT_THAT(frames, SizeIs(1));
  const auto ok = MethodOf<ConnectionStartOk>(frames[0]);
  EXPECT_EQ(ok.mechanism, "PLAIN");
  EXPECT_EQ(ok.response, std::string("\0anna\0secret", 12));
  EXPECT_TRUE(ok.client_properties.Has("capabilities"));
  EXPECT_EQ(*ok.client_properties.Find("connection_name")->AsString(), "test");
}

TEST(ClientSessionTest, LowerRequestedValueCountsAndZeroMeansNoLimit) {
  ConnectionOptions options;
  options.channel_max = 0;
  options.frame_max = 65536;
  options.heartbeat_seconds = 30;
  ScriptedSession session(options);
  session->Start(session.now);
  session.Say(0, kStart);
  session.Written();
  session.Say(0, ConnectionTune{.channel_max = 100, .frame_max = 131072, .heartbeat = 60});
  const auto frames = session.Frames();
  ASSERT_THAT(frames, SizeIs(2));
  const auto ok = MethodOf<ConnectionTuneOk>(frames[0]);
  EXPECT_EQ(ok.channel_max, 100);
  EXPECT_EQ(ok.frame_max, 65536u);
  EXPECT_EQ(ok.heartbeat, 30);
  EXPECT_EQ(MethodOf<ConnectionOpen>(frames[1]).virtual_host, "/");
}

TEST(ClientSessionTest, OpensByteByByte) {
  ScriptedSession session;
  session->Start(session.now);
  std::string server = ScriptedSession::Frame(0, kStart);
  server += ScriptedSession::Frame(
      0, ConnectionTune{.channel_max = 9, .frame_max = 8192, .heartbeat = 0});
  server += ScriptedSession::Frame(0, ConnectionOpenOk{.known_hosts = {}});
  for (const char byte : server) session.Say({&byte, 1});
  EXPECT_TRUE(session.opened);
}

TEST(ClientSessionTest, ServerWithAnotherVersionIsDetected) {
  ScriptedSession session;
  session->Start(session.now);
  session.Say(std::string_view("AMQP\0\1\0\0", 8));
  EXPECT_THAT(session.closed, ElementsAre(StatusIs(absl::StatusCode::kFailedPrecondition,
                                                   HasSubstr("does not support AMQP 0-9-1"))));
}

TEST(ClientSessionTest, AMechanismThatIsNotOfferedIsNotTried) {
  ConnectionOptions options;
  options.mechanism = Mechanism::kExternal;
  ScriptedSession session(options);
  session->Start(session.now);
  session.Say(0, kStart);
  EXPECT_THAT(session.closed, ElementsAre(StatusIs(absl::StatusCode::kUnauthenticated,
                                                   HasSubstr("PLAIN AMQPLAIN"))));
}

TEST(ClientSessionTest, ARefusedLoginIsTheServersReply) {
  ScriptedSession session;
  session->Start(session.now);
  session.Say(0, kStart);
  session.Written();
  session.Say(0, ConnectionClose{.reply_code = 403, .reply_text = "ACCESS_REFUSED - no"});
  ASSERT_THAT(session.closed, ElementsAre(StatusIs(absl::StatusCode::kPermissionDenied)));
  const std::optional<ReplyError> reply = ReplyErrorOf(session.closed[0]);
  ASSERT_TRUE(reply.has_value());
  EXPECT_EQ(reply->code, ReplyCode::kAccessRefused);
  EXPECT_EQ(reply->scope, ReplyScope::kConnection);
  EXPECT_EQ(session.Methods(), "connection.close-ok");
}

TEST(ClientSessionTest, CloseWaitsForTheReply) {
  ScriptedSession session;
  session.Open();
  session->Close();
  EXPECT_EQ(session.Methods(), "connection.close");
  EXPECT_THAT(session.closed, IsEmpty());
  session.Say(0, ConnectionCloseOk{});
  EXPECT_THAT(session.closed, ElementsAre(StatusIs(absl::StatusCode::kCancelled)));
}

TEST(ClientSessionTest, ProtocolErrorOfTheServerClosesTheConnection) {
  ScriptedSession session;
  session.Open();
  session.Say(0, ConnectionTune{.channel_max = 9, .frame_max = 8192, .heartbeat = 0});
  EXPECT_THAT(session.closed, ElementsAre(StatusIs(absl::StatusCode::kInternal,
                                                   HasSubstr("unexpected connection.tune"))));
  EXPECT_EQ(session.Methods(), "connection.close");
}

TEST(ClientSessionTest, OversizedFrameIsRefusedBeforeItHasArrived) {
  ScriptedSession session;
  session.Open({.channel_max = 9, .frame_max = 8192, .heartbeat = 0});
  std::string header(kFrameHeaderSize, '\0');
  PutFrameHeader(header.data(), FrameType::kBody, 1, 8192);
  session.Say(header);
  EXPECT_THAT(session.closed,
              ElementsAre(StatusIs(absl::StatusCode::kInternal, HasSubstr("larger"))));
}

TEST(ClientSessionTest, AllChannelsGetTheReasonOfAConnectionFailure) {
  ScriptedSession session;
  session.Open();
  const auto channel = session.OpenChannel();
  absl::Status told;
  channel->OnClosed([&told](const absl::Status& why) { told = why; });
  session->TransportFailed(absl::UnavailableError("reset"));
  EXPECT_THAT(told, StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_FALSE(channel->is_open());
  EXPECT_THAT(channel->Ack(DeliveryTag(1)), StatusIs(absl::StatusCode::kUnavailable));
}

TEST(ClientSessionTest, SendsHeartbeatsWhenIdle) {
  ScriptedSession session;
  session.Open();
  EXPECT_EQ(session->HeartbeatInterval(), absl::Seconds(60));
  session->Wrote(session.now);
  session->Tick(session.now + absl::Seconds(15));
  EXPECT_THAT(session.Frames(), IsEmpty());
  session->Tick(session.now + absl::Seconds(30));
  const auto frames = session.Frames();
  ASSERT_THAT(frames, SizeIs(1));
  EXPECT_EQ(frames[0].type, FrameType::kHeartbeat);
}

TEST(ClientSessionTest, SilentServerEndsTheSession) {
  ScriptedSession session;
  session.Open();
  session->Tick(session.now + absl::Seconds(119));
  EXPECT_THAT(session.closed, IsEmpty());
  session->Tick(session.now + absl::Seconds(121));
  EXPECT_THAT(session.closed, ElementsAre(StatusIs(absl::StatusCode::kUnavailable)));
}

TEST(ClientSessionTest, IgnoreSilenceRestartsTheTimeout) {
  ScriptedSession session;
  session.Open();
  session->IgnoreSilence(session.now + absl::Seconds(100));
  session->Tick(session.now + absl::Seconds(219));
  EXPECT_THAT(session.closed, IsEmpty());
  session->Tick(session.now + absl::Seconds(221));
  EXPECT_THAT(session.closed, ElementsAre(StatusIs(absl::StatusCode::kUnavailable)));
}

TEST(ClientSessionTest, BlockedAndUnblocked) {
  ScriptedSession session;
  session.Open();
  session.Say(0, ConnectionBlocked{.reason = "low on memory"});
  EXPECT_EQ(session.blocked_for, "low on memory");
  EXPECT_TRUE(session->blocked());
  session.Say(0, ConnectionUnblocked{});
  EXPECT_FALSE(session->blocked());
}

TEST(ClientSessionTest, ChannelNumbersAreUsedAgainOnceBothSidesHaveClosed) {
  ScriptedSession session;
  session.Open({.channel_max = 2, .frame_max = 8192, .heartbeat = 0});
  const auto first = session.OpenChannel();
  const auto second = session.OpenChannel();
  EXPECT_THAT(session->OpenChannel([](absl::StatusOr<Reply>) {}),
              StatusIs(absl::StatusCode::kResourceExhausted));
  first->Close([](absl::StatusOr<Reply>) {});
  EXPECT_FALSE(first->is_open());
  session.Say(1, ChannelCloseOk{});
  EXPECT_EQ(session.OpenChannel()->number(), 1);
}

TEST(ClientSessionTest, LateFramesForAClosedChannelAreIgnored) {
  ScriptedSession session;
  session.Open();
  const auto channel = session.OpenChannel();
  session.Say(1, ChannelClose{.reply_code = 406, .reply_text = "PRECONDITION_FAILED - x"});
  session.Written();
  session.Say(1, QueueBindOk{});
  session.Say(ScriptedSession::Message(1, BasicDeliver{.consumer_tag = "a"}, kNoProperties, "b"));
  session.Say(1, ChannelClose{.reply_code = 406, .reply_text = "again"});
  EXPECT_EQ(session.Methods(), "channel.close-ok");
  EXPECT_THAT(session.closed, IsEmpty());
}

// Each channel can hold an unfinished message.
TEST(ClientSessionTest, AMessageOnAChannelThatWasNeverOpenedIsAnError) {
  ScriptedSession session;
  session.Open();
  session.Say(101, BasicDeliver{.consumer_tag = "a"});
  EXPECT_THAT(session.closed,
              ElementsAre(StatusIs(absl::StatusCode::kInternal, HasSubstr("never opened"))));
}

TEST(ClientSessionTest, OutputIsReportedOnceUntilItIsTaken) {
  ScriptedSession session;
  session.Open();
  session.outputs = 0;
  const auto channel = session->OpenChannel([](absl::StatusOr<Reply>) {});
  (*channel)->SelectConfirms([](absl::StatusOr<Reply>) {});
  EXPECT_EQ(session.outputs, 1);
  session.Written();
  (*channel)->Commit([](absl::StatusOr<Reply>) {});
  EXPECT_EQ(session.outputs, 2);
}

}  // namespace
}  // namespace warren::amqp::client
