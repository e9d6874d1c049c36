#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "amqp/sasl.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using testing::ClientOptions;
using ::testing::HasSubstr;
using testing::InMemoryBroker;
using testing::TestClient;

class HandshakeTest : public ::testing::Test {
 protected:
  // Returns the reason with which the connection was closed.
  static std::string Closed(TestClient& client) {
    const auto close = client.Expect<amqp::ConnectionClose>(0);
    client.Send(0, amqp::ConnectionCloseOk{});
    EXPECT_TRUE(client.IsCut());
    return std::string(close.reply_text);
  }
  std::string Refused(ClientOptions options) {
    TestClient client(&broker_, std::move(options));
    EXPECT_FALSE(client.Open());
    return Closed(client);
  }

  InMemoryBroker broker_;
};

TEST_F(HandshakeTest, OpensAndClosesAConnection) {
  TestClient client(&broker_);
  ASSERT_TRUE(client.Open());
  EXPECT_TRUE(client.connection().IsOpen());
  EXPECT_EQ(client.connection().user(), "guest");
  client.Call<amqp::ConnectionCloseOk>(0, amqp::ConnectionClose{.reply_code = 200});
  EXPECT_FALSE(client.IsCut());  // The client must close the socket.
  client.Disconnect();
  EXPECT_EQ(broker_.registry.connections(), 0u);
  EXPECT_EQ(broker_.registry.events().back(), "closed: ");
}

TEST_F(HandshakeTest, EveryCloseIsAnswered) {
  TestClient client(&broker_);
  ASSERT_TRUE(client.Open());
  client.Call<amqp::ConnectionCloseOk>(0, amqp::ConnectionClose{.reply_code = 200});
  client.Call<amqp::ConnectionCloseOk>(0, amqp::ConnectionClose{.reply_code = 200});
  EXPECT_FALSE(client.IsCut());
  broker_.Pass(broker_.config.close_timeout);
  EXPECT_TRUE(client.connection().IsOver());
}

TEST_F(HandshakeTest, AnotherProtocolGetsTheSupportedVersion) {
  for (const std::string& header :
       {std::string("AMQP\0\1\0\0", 8), std::string("GET / HTTP/1.1\r\n"), std::string("X")}) {
    TestClient client(&broker_);
    client.SendBytes(header);
    EXPECT_TRUE(client.IsCut());
    EXPECT_EQ(client.transcript(), amqp::kProtocolHeader);
  }
}

TEST_F(HandshakeTest, HeaderOfVersion09StartsTheSameProtocol) {
  const std::string header("AMQP\1\1\0\x09", 8);
  TestClient client(&broker_);
  client.SendBytes(header.substr(0, 5));
  EXPECT_TRUE(client.HearsNothing());
  client.SendBytes(header.substr(5));
  const auto start = client.Expect<amqp::ConnectionStart>(0);
  EXPECT_EQ(start.version_major, 0);
  EXPECT_EQ(start.version_minor, 9);
}

TEST_F(HandshakeTest, ProtocolHeaderMayArriveByteByByte) {
  TestClient client(&broker_, {.chunk = 1});
  EXPECT_TRUE(client.Open());
}

TEST_F(HandshakeTest, AnnouncesMechanismsAndLimits) {
  broker_.config.mechanisms = {"PLAIN", "EXTERNAL"};
  broker_.config.channels_max = 7;
  broker_.config.heartbeat = absl::Seconds(9);
  ClientOptions options;
  options.peer.certificate_name = "guest";
  TestClient client(&broker_, options);
  client.SendBytes(amqp::kProtocolHeader);
  const auto start = client.Expect<amqp::ConnectionStart>(0);
  EXPECT_EQ(start.mechanisms, "PLAIN EXTERNAL");
  EXPECT_EQ(start.locales, "en_US");
  EXPECT_EQ(start.version_major, 0);
  EXPECT_EQ(start.version_minor, 9);
  const std::string response =
      amqp::EncodePlain({.username = "guest", .password = base::Secret("guest")});
  const auto tune = client.Call<amqp::ConnectionTune>(
      0, amqp::ConnectionStartOk{.mechanism = "PLAIN", .response = response, .locale = "en_US"});
  EXPECT_EQ(tune.channel_max, 7);
  EXPECT_EQ(tune.frame_max, 131'072u);
  EXPECT_EQ(tune.heartbeat, 9);
}

TEST_F(HandshakeTest, SupportsAmqplainAndExternal) {
  TestClient amqplain(&broker_, {.mechanism = "AMQPLAIN"});
  EXPECT_TRUE(amqplain.Open());
  broker_.config.mechanisms.emplace_back("EXTERNAL");
  ClientOptions options{.mechanism = "EXTERNAL"};
  options.peer.certificate_name = "guest";
  TestClient external(&broker_, options);
  EXPECT_TRUE(external.Open());
}

TEST_F(HandshakeTest, ExternalRequiresACertificate) {
  broker_.config.mechanisms = {"PLAIN", "EXTERNAL"};
  TestClient client(&broker_);
  client.SendBytes(amqp::kProtocolHeader);
  EXPECT_EQ(client.Expect<amqp::ConnectionStart>(0).mechanisms, "PLAIN");
  EXPECT_THAT(Refused({.mechanism = "EXTERNAL"}), HasSubstr("COMMAND_INVALID"));
}

// CVE-2015-0223: a disabled mechanism was accepted.
TEST_F(HandshakeTest, UnofferedMechanismIsRefused) {
  EXPECT_THAT(Refused({.mechanism = "EXTERNAL"}), HasSubstr("COMMAND_INVALID"));
}

// CVE-2016-8741: the answer revealed whether the user exists.
TEST_F(HandshakeTest, WrongPasswordAndUnknownUserLookTheSame) {
  const std::string text =
      "ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN. For details see "
      "the broker logfile.";
  EXPECT_EQ(Refused({.password = "wrong"}), text);
  EXPECT_EQ(Refused({.user = "nobody"}), text);
  EXPECT_EQ(Refused({.password = ""}), text);
  EXPECT_EQ(broker_.counters.logins_refused, 3u);
}

TEST_F(HandshakeTest, ClientsWithoutTheCapabilityAreJustDisconnected) {
  TestClient client(&broker_, {.password = "wrong", .capabilities = {}});
  EXPECT_FALSE(client.Open());
  EXPECT_TRUE(client.IsCut());
  EXPECT_TRUE(client.HearsNothing());
}

TEST_F(HandshakeTest, VhostMustExistAndBeAccessible) {
  EXPECT_EQ(Refused({.vhost = "none"}), "NOT_ALLOWED - vhost none not found");
  cluster::PutVhost other;
  other.name = "other";
  broker_.Apply(other);
  EXPECT_EQ(Refused({.vhost = "other"}),
            "NOT_ALLOWED - access to vhost 'other' refused for user 'guest'");
}

TEST_F(HandshakeTest, ConnectionLimitsAreEnforced) {
  for (const Admission admission :
       {Admission{Admission::kNodeFull, 7}, Admission{Admission::kVhostFull, 7},
        Admission{Admission::kUserFull, 7}}) {
    broker_.registry.connection = admission;
    EXPECT_THAT(Refused({}), HasSubstr("NOT_ALLOWED - "));
  }
  EXPECT_EQ(broker_.registry.connections(), 0u);
}

TEST_F(HandshakeTest, NegotiatedFrameSizeIsEnforced) {
  TestClient client(&broker_, {.frame_max = 8192});
  ASSERT_TRUE(client.Open());
  ASSERT_TRUE(client.OpenChannel(1));
  // A frame with a body of 8,192 bytes exceeds the limit by 8 bytes and is accepted, because
  // clients count like this. One more byte is refused.
  const std::string body = std::string("\x03\0\1\0\0\x20\0", 7) + std::string(8192, 'x') + "\xce";
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 8192, {"\0\0", 2});
  client.SendBytes(bytes + body);
  EXPECT_TRUE(client.HearsNothing());
  client.SendBytes(std::string("\x03\0\1\0\0\x20\1", 7));
  EXPECT_THAT(std::string(client.Expect<amqp::ConnectionClose>(0).reply_text),
              HasSubstr("FRAME_ERROR"));
  EXPECT_TRUE(client.IsCut());
}

// The default of amqplib before 0.10.6.
TEST_F(HandshakeTest, ClientsMayAskForTheSmallestFramesOfTheSpecification) {
  TestClient client(&broker_, {.frame_max = 4096});
  ASSERT_TRUE(client.Open());
  EXPECT_TRUE(client.OpenChannel(1));
}

TEST_F(HandshakeTest, InvalidTuneOkIsRefused) {
  EXPECT_THAT(Refused({.frame_max = 4095}), HasSubstr("frame_max = 4095"));
  EXPECT_THAT(Refused({.frame_max = 200'000}), HasSubstr("frame_max = 200000"));
  EXPECT_THAT(Refused({.channel_max = 3000}), HasSubstr("channel_max = 3000"));
}

// CVE-2026-57220: the limit on frames was not enforced before the login.
TEST_F(HandshakeTest, FramesBeforeTheLoginAreSmall) {
  TestClient client(&broker_);
  client.SendBytes(amqp::kProtocolHeader);
  client.Expect<amqp::ConnectionStart>(0);
  client.SendBytes(std::string("\1\0\0\xff\xff\xff\xff", 7));
  EXPECT_TRUE(client.IsCut());
}

// CVE-2018-1298, CVE-2016-3094: a malformed PLAIN response stopped the broker.
TEST_F(HandshakeTest, MalformedResponsesAreRefused) {
  for (const std::string& response :
       {std::string(), std::string("\0", 1), std::string("guest\0guest", 11),
        std::string("\0guest\0guest\0", 13), std::string("\0\0\0", 3), std::string(8000, 'x')}) {
    TestClient client(&broker_);
    client.SendBytes(amqp::kProtocolHeader);
    client.Expect<amqp::ConnectionStart>(0);
    client.Send(0, amqp::ConnectionStartOk{.mechanism = "PLAIN", .response = response});
    EXPECT_EQ(client.Expect<amqp::ConnectionClose>(0).reply_code, 502) << response.size();
  }
  EXPECT_EQ(broker_.registry.connections(), 0u);
}

// RabbitMQ's internal users have no secrets that expire, so it ignores the value.
TEST_F(HandshakeTest, UpdateSecretChangesNothing) {
  TestClient client(&broker_);
  ASSERT_TRUE(client.Open());
  client.Call<amqp::ConnectionUpdateSecretOk>(
      0, amqp::ConnectionUpdateSecret{.new_secret = "whatever", .reason = "time"});
  EXPECT_TRUE(client.OpenChannel(1));
}

}  // namespace
}  // namespace warren::broker::amqp091
