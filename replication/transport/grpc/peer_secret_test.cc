// Nodes and other clients of their ports, with and without the cluster's secret.
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server_builder.h>

#include <limits>
#include <mutex>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/transport/grpc/byte_buffer.h"
#include "replication/transport/grpc/testing/raw_client.h"
#include "replication/transport/grpc/testing/test_node.h"

namespace warren::replication::peer_secret_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr StreamClass kControl = StreamClass::kControl;
const NodeId kA = TestNode::IdOf('a');
const NodeId kB = TestNode::IdOf('b');

class PeerSecretTest : public ::testing::Test {
 protected:
  void Start(const std::string& secret_of_a, const std::string& secret_of_b) {
    a_.UseSecret(secret_of_a);
    b_.UseSecret(secret_of_b);
    b_.Start({a_.Address(), b_.Address()});
    a_.Start({a_.Address(), b_.Address()});
  }

  TestNode a_{'a'};
  TestNode b_{'b'};
};

TEST_F(PeerSecretTest, NodesWithTheSameSecretConnect) {
  Start("carrot", "carrot");
  for (const StreamClass stream : kAllStreamClasses) {
    ASSERT_TRUE(a_.listener().AwaitConnects(kB, stream, 1));
    ASSERT_TRUE(b_.listener().AwaitConnects(kA, stream, 1));
  }
  ASSERT_TRUE(a_.transport().Send(kB, kControl, base::BytesChain(base::Bytes::Copy("here"))));
  EXPECT_TRUE(b_.listener().AwaitMessages(kA, kControl, 1));
  // Their connections are authenticated.
  EXPECT_EQ(a_.options().authenticator->connections().size(), 0u);
  EXPECT_EQ(b_.options().authenticator->connections().size(), 0u);
}

TEST_F(PeerSecretTest, BothLogsExplainDifferentSecrets) {
  Start("carrot", "turnip");
  EXPECT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnauthenticated));
  EXPECT_TRUE(b_.listener().AwaitFailure(kA, kControl, absl::StatusCode::kUnauthenticated));
  for (TestNode* const node : {&a_, &b_}) {
    EXPECT_TRUE(node->log().AwaitLine({"peer.refused", "peer=", "secret differs"}));
    EXPECT_TRUE(node->log().AwaitLine({"peer.refused", "address=ipv4:", "the caller did not"}));
    EXPECT_THAT(node->log().Text(), Not(HasSubstr("carrot")));
  }
}

Hello HelloOfA(Incarnation incarnation) {
  return {.from = {.cluster = "cluster", .node = kA, .name = "a", .incarnation = incarnation},
          .to = kB,
          .stream = kControl};
}

TEST_F(PeerSecretTest, ClientWithoutTheSecretLearnsNothing) {
  b_.UseSecret("carrot");
  b_.options().self.cluster = "orchard";
  b_.options().self.name = "bertha";
  b_.Start({a_.Address()});
  const auto expect_silence = [](RawClient& client) {
    client.Say(EncodeHello(HelloOfA(Incarnation(1))));
    EXPECT_EQ(client.Hear(), "");
    const grpc::Status end = client.End();
    EXPECT_EQ(end.error_code(), grpc::StatusCode::UNAUTHENTICATED);
    EXPECT_EQ(end.error_message(), "the caller did not prove that it knows the cluster's secret");
  };
  RawClient client(b_.Address().address);
  client.OpenWith(kPeerMethod, "");
  expect_silence(client);
  client.OpenWith(kPeerMethod, "a proof");
  expect_silence(client);
  client.Open(kPeerMethod, base::Secret("turnip"));
  expect_silence(client);
}

TEST_F(PeerSecretTest, ForgedIncarnationDoesNotBlockTheNode) {
  b_.UseSecret("carrot");
  b_.Start({a_.Address()});
  RawClient client(b_.Address().address);
  client.Open(kPeerMethod, base::Secret());
  client.SaySealed(EncodeHello(HelloOfA(Incarnation(std::numeric_limits<uint64_t>::max()))));
  EXPECT_EQ(client.Hear(), "");
  a_.UseSecret("carrot");
  a_.Start({b_.Address()});
  EXPECT_TRUE(a_.listener().AwaitConnects(kB, kControl, 1));
}

TEST_F(PeerSecretTest, ProvenIpv4AndIpv6ConnectionsStayOpen) {
  b_.UseSecret("carrot");
  b_.options().listen_address = "[::]:0";
  const auto transport = GrpcTransport::Start(b_.options(), &b_.listener());
  if (absl::IsUnavailable(transport.status())) GTEST_SKIP() << transport.status();
  ASSERT_TRUE(transport.ok()) << transport.status();
  for (const std::string host : {"127.0.0.1", "[::1]"}) {
    RawClient client(absl::StrCat(host, ":", (*transport)->port()));
    client.OpenWith(kPeerMethod, "");
    EXPECT_EQ(client.Hear(), "");
    EXPECT_EQ(client.End().error_code(), grpc::StatusCode::UNAUTHENTICATED);
    EXPECT_EQ(b_.options().authenticator->connections().size(), 1u) << host;
    client.Open(kPeerMethod, base::Secret("carrot"));
    client.SaySealed("no hello");
    client.HearSealed();
    EXPECT_EQ(b_.options().authenticator->connections().size(), 0u) << host;
  }
}

TEST_F(PeerSecretTest, ProofCannotBeReused) {
  b_.UseSecret("carrot");
  b_.Start({a_.Address()});
  RawClient client(b_.Address().address);
  client.Open(kPeerMethod, base::Secret("carrot"));
  const std::string hello = client.seal().Seal(EncodeHello(HelloOfA(Incarnation(1))));
  client.Say(hello);
  EXPECT_FALSE(DecodeHelloReply(client.HearSealed())->refusal.has_value());
  client.Say("no frame");
  client.End();
  client.OpenWith(kPeerMethod, client.proof());
  client.Say(hello);
  EXPECT_EQ(client.Hear(), "");
  EXPECT_EQ(client.End().error_code(), grpc::StatusCode::UNAVAILABLE);
}

// Answers at a node's address, accepts each call, and returns each message to its sender.
class Impostor final : public grpc::CallbackGenericService {
 public:
  explicit Impostor(const std::string& address) {
    grpc::ServerBuilder builder;
    builder.AddListeningPort(address, grpc::InsecureServerCredentials());
    builder.RegisterCallbackGenericService(this);
    server_ = builder.BuildAndStart();
    EXPECT_NE(server_, nullptr);
  }
  ~Impostor() override { server_->Shutdown(std::chrono::system_clock::now()); }

  std::string Heard() const {
    const std::lock_guard lock(mutex_);
    return heard_;
  }

 private:
  class Conversation final : public grpc::ServerGenericBidiReactor {
   public:
    Conversation(Impostor* impostor, bool wants_challenge) : impostor_(*impostor) {
      if (wants_challenge) {
        message_ =
            ToByteBuffer(base::BytesChain(base::Bytes::Copy(std::string(kChallengeBytes, 'c'))));
        StartWriteAndFinish(&message_, grpc::WriteOptions(), grpc::Status::OK);
      } else {
        StartRead(&message_);
      }
    }
    void OnReadDone(bool ok) override {
      if (!ok) return Finish(grpc::Status::OK);
      {
        const std::lock_guard lock(impostor_.mutex_);
        impostor_.heard_ += ToBytes(message_).view();
      }
      StartWrite(&message_);
    }
    void OnWriteDone(bool ok) override { ok ? StartRead(&message_) : Finish(grpc::Status::OK); }
    void OnDone() override { delete this; }

   private:
    Impostor& impostor_;
    grpc::ByteBuffer message_;
  };

  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    return new Conversation(this, context->method() == "/warren.Peer/Challenge");
  }

  mutable std::mutex mutex_;
  std::string heard_;  // Guarded by mutex_.
  std::unique_ptr<grpc::Server> server_;
};

TEST_F(PeerSecretTest, ImpostorLearnsNothingAndIsRefused) {
  const Impostor impostor(b_.Address().address);
  a_.UseSecret("carrot");
  a_.options().self.cluster = "orchard";
  a_.Start({b_.Address()});
  EXPECT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnauthenticated));
  EXPECT_EQ(a_.listener().Get(kB, kControl).connects, 0);
  EXPECT_THAT(impostor.Heard(), Not(::testing::IsEmpty()));
  EXPECT_THAT(impostor.Heard(), Not(HasSubstr("orchard")));
}

TEST(PeerRateTest, ClientsWithTheSecretAreNotLimited) {
  const base::ManualClock clock;  // The allowance of the host is never renewed.
  TestNode b('b');
  b.options().clock = &clock;
  b.Start({});
  for (int i = 0; i < 2 * static_cast<int>(ConnectionRate::kBurst); ++i) {
    RawClient client(b.Address().address);
    client.Open("/another/Method", base::Secret());
    client.Hear();
    ASSERT_EQ(client.End().error_code(), grpc::StatusCode::UNIMPLEMENTED) << i;
  }
}

}  // namespace
}  // namespace warren::replication::peer_secret_test
