#include "broker/standby/copies/waiting_sessions.h"

#include "gtest/gtest.h"

#include "replication/session/testing/session_fixture.h"

namespace warren::replication {
namespace {

// Connects a real session to the copy's leader.
class WaitingSessionsTest : public SessionFixture {
 protected:
  // Returns the number of attempts.
  int RefuseFor(int seconds) {
    int attempts = 0;
    for (; seconds > 0; --seconds) {
      for (const auto& sent : host_.Take()) {
        SessionRefused refused = Refused(sent.command.epoch.value(), SessionRefusal::kBusy);
        refused.retry_after = waiting_.Add(NodeId(9), sent.command);
        Hear(sent.to, refused);
        ++attempts;
      }
      PassTime(absl::Seconds(1));
    }
    return attempts;
  }

  broker::WaitingSessions waiting_;
};

TEST_F(WaitingSessionsTest, SessionAsksRarelyButAtOnceWhenItIsInvited) {
  EXPECT_EQ(RefuseFor(100), 10);
  ASSERT_TRUE(host_.sent.empty());
  waiting_.Invite([this](NodeId node, ShardNo shard, const SessionRefused& invitation) {
    EXPECT_EQ(node, NodeId(9));
    EXPECT_EQ(shard, host_.shard());
    Hear(NodeId(1), invitation);
  });
  EXPECT_EQ(host_.sent.size(), 1u);
}

TEST_F(WaitingSessionsTest, SessionWithoutAPlaceKeepsAsking) {
  SessionCommand other = host_.sent.at(0).command;
  for (size_t i = 0; i < broker::WaitingSessions::kSessionsMax; ++i) {
    other.session = SessionId(other.session.value() + 1);
    waiting_.Add(NodeId(2), other);
  }
  EXPECT_EQ(RefuseFor(100), 100);
}

}  // namespace
}  // namespace warren::replication
