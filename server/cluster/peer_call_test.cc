#include "server/cluster/peer_call.h"

#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/transport/grpc/testing/raw_client.h"
#include "replication/transport/grpc/testing/slow_link.h"
#include "replication/transport/grpc/testing/test_node.h"
#include "replication/transport/hello.h"
#include "server/cluster/join_client.h"
#include "server/cluster/peer_call_service.h"

namespace warren::server {
namespace {

using replication::TestNode;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A node "b" that answers calls but has no broker yet.
class PeerCallTest : public ::testing::Test {
 protected:
  PeerCallTest() {
    node_.UseSecret("carrot");
    service_.emplace(node_.options().authenticator.get(), &joining_, &relay_,
                     [](const std::optional<cluster::NodeReport>& from) {
                       return from.value_or(cluster::NodeReport());
                     });
    node_.options().services = {&*service_};
    node_.Start({});
  }

  PeerReply Call(const std::string& secret, const peer::v1::Request& request) {
    ClusterSettings settings;
    settings.secret = base::Secret(secret);
    return CallPeer(settings, node_.Address(), absl::Seconds(60), request);
  }
  static peer::v1::Request RelayedTo(char letter) {
    peer::v1::Request request;
    request.mutable_relayed()->set_method("/warren.admin.v1.NodeAdmin/GetStatus");
    request.mutable_relayed()->set_to(TestNode::IdOf(letter).value());
    return request;
  }

  JoinService joining_{base::Logger()};
  RelayService relay_{TestNode::IdOf('b')};
  std::optional<PeerCallService> service_;
  TestNode node_{'b'};  // Destroyed first, because it uses the services.
};

TEST_F(PeerCallTest, CallsWithTheSecretAreAnswered) {
  const PeerReply relayed = Call("carrot", RelayedTo('b'));
  EXPECT_EQ(relayed.status.error_message(), "this node is still starting");
  EXPECT_EQ(Call("carrot", RelayedTo('c')).status.error_code(),
            grpc::StatusCode::FAILED_PRECONDITION);
  peer::v1::Request join;
  join.mutable_join()->set_protocol_min(replication::kProtocolMin);
  join.mutable_join()->set_protocol_max(replication::kProtocolMax);
  EXPECT_EQ(Call("carrot", join).status.error_message(),
            "this node is not a member of a cluster yet");
  EXPECT_EQ(Call("carrot", {}).status.error_code(), grpc::StatusCode::UNIMPLEMENTED);
  EXPECT_EQ(node_.options().authenticator->connections().size(), 0u);
}

TEST_F(PeerCallTest, ReportsAreSentInBothDirections) {
  using Stage = cluster::NodeReport::Stage;
  ClusterSettings settings;
  settings.secret = base::Secret("carrot");
  const cluster::SeedCall call{.address = node_.Address().address, .timeout = absl::Seconds(60)};
  EXPECT_EQ(AskForReport(call, std::nullopt, settings).value().stage, Stage::kEmpty);
  cluster::NodeReport own{.stage = Stage::kJoining};
  EXPECT_EQ(AskForReport(call, own, settings).value().stage, Stage::kJoining);
  own = {.stage = Stage::kMember,
         .cluster = "c",
         .members = {{.node = raft::NodeId(7), .name = "n", .address = "n:1"}},
         .is_split_off = true};
  const cluster::NodeReport echo = AskForReport(call, own, settings).value();
  EXPECT_EQ(echo.stage, Stage::kMember);
  EXPECT_EQ(echo.members.at(0).node, raft::NodeId(7));
  EXPECT_TRUE(echo.is_split_off);
}

TEST_F(PeerCallTest, MessagesOfAMegabyteAreSentInBothDirections) {
  ClusterSettings settings;
  settings.secret = base::Secret("carrot");
  const cluster::NodeReport own{.name = std::string(size_t{1} << 20, 'n')};
  const auto echo = AskForReport({.address = node_.Address().address, .timeout = absl::Seconds(60)},
                                 own, settings);
  ASSERT_TRUE(echo.ok()) << echo.status();
  EXPECT_EQ(echo->name.size(), own.name.size());
}

TEST_F(PeerCallTest, CallsWithoutTheSecretAreRefused) {
  const PeerReply reply = Call("turnip", RelayedTo('b'));
  EXPECT_EQ(reply.status.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_THAT(reply.status.error_message(), HasSubstr("uses a different warren.cluster.secret"));
  EXPECT_THAT(reply.messages, IsEmpty());
}

TEST_F(PeerCallTest, SlowConnectionMayUseTheWholeTimeout) {
  const replication::SlowLink link(node_.Address().address, absl::Milliseconds(1),
                                   absl::Milliseconds(1300));
  ClusterSettings settings;
  settings.secret = base::Secret("carrot");
  const PeerReply reply = CallPeer(settings, {.node = {}, .name = "b", .address = link.address()},
                                   absl::Seconds(60), RelayedTo('b'), [] { return false; });
  EXPECT_EQ(reply.status.error_message(), "this node is still starting");
}

TEST_F(PeerCallTest, CallToAQuietAndSuspectedNodeEndsEarly) {
  const replication::SlowLink link(node_.Address().address, absl::Hours(1));
  const PeerReply reply = CallPeer({}, {.node = {}, .name = "b", .address = link.address()},
                                   absl::Seconds(60), RelayedTo('b'), [] { return true; });
  EXPECT_EQ(reply.status.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_THAT(reply.status.error_message(), HasSubstr("does not respond"));
}

TEST_F(PeerCallTest, ReplayedCallIsRefused) {
  replication::RawClient client(node_.Address().address);
  client.Open(PeerCallService::kMethod, base::Secret("carrot"));
  peer::v1::Sealed sealed;
  sealed.set_content(client.seal().Seal(RelayedTo('b').SerializeAsString()));
  client.Say(sealed.SerializeAsString());
  EXPECT_NE(client.Hear(), "");
  EXPECT_EQ(client.Hear(), "");
  EXPECT_TRUE(client.End().ok());
  client.OpenWith(PeerCallService::kMethod, client.proof());
  client.Say(sealed.SerializeAsString());
  EXPECT_EQ(client.Hear(), "");
  EXPECT_EQ(client.End().error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST_F(PeerCallTest, ChangedRequestIsRefused) {
  replication::RawClient client(node_.Address().address);
  client.Open(PeerCallService::kMethod, base::Secret("carrot"));
  peer::v1::Sealed sealed;
  sealed.set_content(client.seal().Seal(RelayedTo('b').SerializeAsString()));
  (*sealed.mutable_content())[0] ^= 1;
  client.Say(sealed.SerializeAsString());
  EXPECT_EQ(client.Hear(), "");
  EXPECT_EQ(client.End().error_code(), grpc::StatusCode::UNAUTHENTICATED);
}

}  // namespace
}  // namespace warren::server
