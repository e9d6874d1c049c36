#include "replication/transport/grpc/grpc_transport.h"

#include <map>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/transport/grpc/testing/raw_client.h"
#include "replication/transport/grpc/testing/reserved_port.h"
#include "replication/transport/grpc/testing/test_node.h"
#include "replication/transport/testing/transport_contract.h"

namespace warren::replication::grpc_transport_test {
namespace {

// Nodes on the loopback interface.
class GrpcWorld final : public TransportWorld {
 public:
  std::unique_ptr<Transport> Start(const NodeIdentity& self, TransportListener* listener,
                                   const TransportConfig& config) override {
    GrpcTransportOptions options;
    options.self = self;
    options.listen_address = AddressOf(self.name);
    options.config = config;
    options.clock = &clock_;
    auto transport = GrpcTransport::Start(options, listener);
    EXPECT_TRUE(transport.ok()) << transport.status();
    return *std::move(transport);
  }
  std::string AddressOf(const std::string& name) override { return ports_[name].address(); }

 private:
  base::SystemClock clock_;
  std::map<std::string, ReservedPort> ports_;
};

INSTANTIATE_TEST_SUITE_P(Grpc, TransportContractTest,
                         ::testing::Values(TransportImplementation{
                             .name = "Grpc", .make = [] { return std::make_unique<GrpcWorld>(); }}),
                         [](const auto& test) { return test.param.name; });

constexpr StreamClass kControl = StreamClass::kControl;
const NodeId kA = TestNode::IdOf('a');
const NodeId kB = TestNode::IdOf('b');

TEST(GrpcTransportTest, LaterIncarnationReplacesAnEarlierOne) {
  TestNode b('b');
  TestNode earlier('a');
  TestNode later('a');
  later.options().self.incarnation = Incarnation(2);
  b.Start({later.Address()});
  earlier.Start({b.Address()});
  ASSERT_TRUE(earlier.listener().AwaitConnects(kB, kControl, 1));
  later.Start({b.Address()});
  ASSERT_TRUE(later.listener().AwaitConnects(kB, kControl, 1));
  EXPECT_TRUE(b.listener().AwaitLosses(kA, kControl, 1));
  EXPECT_TRUE(earlier.listener().AwaitFailure(kB, kControl, absl::StatusCode::kPermissionDenied));
  EXPECT_TRUE(b.log().AwaitLine({"peer.refused", "peer=a", "stale: incarnation 1"}));
  ASSERT_TRUE(later.transport().Send(kB, kControl, base::BytesChain(base::Bytes::Copy("here"))));
  EXPECT_TRUE(b.listener().AwaitMessages(kA, kControl, 1));
}

TEST(GrpcTransportTest, BothLogsExplainARefusedConnection) {
  TestNode a('a');
  TestNode b('b');
  b.options().self.cluster = "another";
  b.Start({a.Address(), b.Address()});
  a.Start({a.Address(), b.Address()});
  const std::string why = "node a belongs to cluster cluster, node b to another";
  EXPECT_TRUE(a.log().AwaitLine({"peer.refused", "peer=b", "stream=control", why}));
  EXPECT_TRUE(b.log().AwaitLine({"peer.refused", "peer=a", why}));
}

TEST(GrpcTransportTest, InvalidConfigurationIsRefusedAtTheStart) {
  TestNode a('a');
  a.options().config.frame_bytes_max = 0;
  EXPECT_EQ(GrpcTransport::Start(a.options(), &a.listener()).status().code(),
            absl::StatusCode::kInvalidArgument);
  a.options().config = {};
  a.options().listen_address = "nowhere";
  EXPECT_EQ(GrpcTransport::Start(a.options(), &a.listener()).status().code(),
            absl::StatusCode::kInvalidArgument);
}

std::string HelloOfA() {
  Hello hello{.from = {.cluster = "cluster", .node = kA, .name = "a", .incarnation = {}},
              .to = kB,
              .stream = kControl};
  return EncodeHello(hello);
}

TEST(GrpcTransportTest, UnknownMethodIsRefused) {
  TestNode b('b');
  b.Start({});
  RawClient client(b.Address().address);
  client.Open("/another/Method", base::Secret());
  EXPECT_EQ(client.Hear(), "");
  EXPECT_EQ(client.End().error_code(), grpc::StatusCode::UNIMPLEMENTED);
}

TEST(GrpcTransportTest, InvalidHelloIsRefused) {
  TestNode b('b');
  b.Start({});
  RawClient client(b.Address().address);
  client.Open(kPeerMethod, base::Secret());
  client.SaySealed("good morning");
  const auto reply = DecodeHelloReply(client.HearSealed());
  ASSERT_TRUE(reply.ok());
  ASSERT_TRUE(reply->refusal.has_value());
  EXPECT_EQ(reply->refusal->reason, RefusalReason::kMalformed);
  EXPECT_TRUE(b.log().AwaitLine({"peer.refused", "malformed"}));
}

TEST(GrpcTransportTest, PeerWithoutHelloIsDisconnected) {
  TestNode b('b');
  b.options().config.connect_timeout_max = absl::Milliseconds(20);
  b.Start({});
  RawClient client(b.Address().address);
  client.Open(kPeerMethod, base::Secret());
  EXPECT_EQ(client.Hear(), "");
  EXPECT_EQ(client.End().error_code(), grpc::StatusCode::CANCELLED);
}

TEST(GrpcTransportTest, InvalidFrameEndsTheStream) {
  TestNode b('b');
  b.Start({{.node = kA, .name = "a", .address = "127.0.0.1:1"}});
  RawClient client(b.Address().address);
  client.Open(kPeerMethod, base::Secret());
  client.SaySealed(HelloOfA());
  EXPECT_FALSE(DecodeHelloReply(client.HearSealed())->refusal.has_value());
  client.Say("\x01\x05hello");
  client.Say("\x01\x7f");
  EXPECT_EQ(client.Hear(), "");
  EXPECT_EQ(client.End().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_TRUE(b.listener().AwaitLosses(kA, kControl, 1));
  EXPECT_THAT(b.listener().Get(kA, kControl).messages, ::testing::ElementsAre("hello"));
  EXPECT_TRUE(b.log().AwaitLine({"peer.frame_malformed", "peer=a"}));
}

TEST(GrpcTransportTest, QueuedMessagesShareOneFrame) {
  TestNode a('a');
  TestNode b('b');
  b.Start({a.Address(), b.Address()});
  a.Start({a.Address(), b.Address()});
  ASSERT_TRUE(a.listener().AwaitConnects(kB, kControl, 1));
  // The hello may still count as being written; then it would flush the first message.
  ASSERT_TRUE(a.transport().Send(kB, kControl, base::BytesChain(base::Bytes::Copy("first"))));
  ASSERT_TRUE(b.listener().AwaitMessages(kA, kControl, 1));
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(a.transport().Queue(kB, kControl, base::BytesChain(base::Bytes::Copy("more"))));
  }
  a.transport().Flush(kB, kControl);
  ASSERT_TRUE(b.listener().AwaitMessages(kA, kControl, 101));
  // The completion of the first write may take some of them along.
  EXPECT_LE(b.listener().Get(kA, kControl).frames.size(), 3u);
}

// Large frames are announced only if both nodes know that.
TEST(GrpcTransportTest, LargeFramesArriveBetweenAllVersions) {
  constexpr uint32_t kEarlier = kProtocolAnnouncingFrames - 1;
  const std::string large(8 << 20, 'x');
  for (const auto& [sender, receiver] : {std::pair(kProtocolMax, kProtocolMax),
                                         {kProtocolMax, kEarlier},
                                         {kEarlier, kProtocolMax}}) {
    TestNode a('a');
    TestNode b('b');
    a.options().self.protocol_max = sender;
    b.options().self.protocol_max = receiver;
    b.Start({a.Address(), b.Address()});
    a.Start({a.Address(), b.Address()});
    ASSERT_TRUE(a.listener().AwaitConnects(kB, StreamClass::kData, 1));
    const std::vector<std::string> sent = {"small", large, large, "small"};
    for (const std::string& text : sent) {
      ASSERT_TRUE(
          a.transport().Send(kB, StreamClass::kData, base::BytesChain(base::Bytes::Copy(text))));
    }
    ASSERT_TRUE(b.listener().AwaitMessages(kA, StreamClass::kData, sent.size()));
    EXPECT_TRUE(b.listener().Get(kA, StreamClass::kData).messages == sent);
  }
}

}  // namespace
}  // namespace warren::replication::grpc_transport_test
