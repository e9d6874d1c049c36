#include "replication/host/shard/relay.h"

#include <optional>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

// Node 1 reaches node 3 through node 2.
class RelayTest : public ::testing::Test {
 protected:
  RelayTest() { origin_.SetRoutes({{.to = NodeId(3), .via = NodeId(2), .incarnation = {}}}); }

  bool Send(NodeId to) {
    return origin_.Send(to, StreamClass::kSnapshot,
                        Wrap(EnvelopeKind::kToSession, raft::GroupId(7), 5,
                             base::BytesChain(base::Bytes::Copy("body"))),
                        wire_);
  }
  // Passes the last message on the wire to `relay`.
  std::optional<Relay::Arrival> Receive(Relay& relay) {
    return relay.OnEnvelope(wire_.sent->back().envelope, wire_);
  }

  struct Sent {
    NodeId to;
    StreamClass stream = StreamClass::kControl;
    Envelope envelope;
  };
  struct Wire {
    bool operator()(NodeId to, StreamClass stream, const base::BytesChain& message) const {
      if (works) sent->push_back({to, stream, Open(message.Flatten()).value()});
      return works;
    }
    std::vector<Sent>* sent = nullptr;
    bool works = true;
  };
  std::vector<Sent> sent_;
  Wire wire_{.sent = &sent_};
  Relay origin_{NodeId(1)};
  Relay middle_{NodeId(2)};
  Relay target_{NodeId(3)};
};

TEST_F(RelayTest, MessageWithoutARouteIsSentUnchanged) {
  ASSERT_TRUE(Send(NodeId(2)));
  EXPECT_EQ(sent_[0].envelope.kind, EnvelopeKind::kToSession);
}

TEST_F(RelayTest, MessageArrivesInTheNameOfItsOrigin) {
  ASSERT_TRUE(Send(NodeId(3)));
  EXPECT_EQ(sent_[0].to, NodeId(2));
  EXPECT_FALSE(Receive(middle_).has_value());
  EXPECT_EQ(sent_.at(1).to, NodeId(3));
  EXPECT_EQ(sent_[1].stream, StreamClass::kSnapshot);
  EXPECT_EQ(sent_[1].envelope.group, raft::GroupId(7));
  const Relay::Arrival arrival = Receive(target_).value();
  EXPECT_EQ(arrival.origin, NodeId(1));
  EXPECT_EQ(arrival.message.value().shard, 5);
  EXPECT_EQ(arrival.message.value().body.view(), "body");
}

TEST_F(RelayTest, TargetLearnsOfADroppedMessageWhenItsStreamWorksAgain) {
  Send(NodeId(3));
  wire_.works = false;
  Receive(middle_);
  middle_.SendLossNotices(wire_);
  wire_.works = true;
  middle_.SendLossNotices(wire_);
  middle_.SendLossNotices(wire_);
  ASSERT_EQ(sent_.size(), 2u);
  const Relay::Arrival arrival = Receive(target_).value();
  EXPECT_EQ(arrival.origin, NodeId(1));
  EXPECT_FALSE(arrival.message.has_value());
}

TEST_F(RelayTest, TargetLearnsThatTheStreamOfTheOriginBroke) {
  Send(NodeId(3));
  Receive(middle_);
  middle_.OnLoss(NodeId(4));
  middle_.SendLossNotices(wire_);
  EXPECT_EQ(sent_.size(), 2u);
  middle_.OnLoss(NodeId(1));
  middle_.SendLossNotices(wire_);
  EXPECT_FALSE(Receive(target_).value().message.has_value());
}

TEST_F(RelayTest, TruncatedMessageIsIgnored) {
  Send(NodeId(3));
  sent_[0].envelope.body = sent_[0].envelope.body.Slice(0, 16);
  EXPECT_FALSE(Receive(middle_).has_value());
  EXPECT_EQ(sent_.size(), 1u);
}

}  // namespace
}  // namespace warren::replication
