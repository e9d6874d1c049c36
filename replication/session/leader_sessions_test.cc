#include "replication/session/leader_sessions.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "replication/session/testing/fake_group.h"

namespace warren::replication {
namespace {

class LeaderSessionsTest : public ::testing::Test {
 protected:
  LeaderSession& Attach(uint64_t id) {
    LeaderSession& session = sessions_.FindOrAdd(SessionId(id));
    session.epoch = SessionEpoch(1);
    session.line = SessionSendQueue(session.id, session.epoch, SessionSendQueue::Limits());
    return session;
  }
  // Delivers the only message of entry `entry`.
  void Deliver(uint64_t id, uint64_t entry) {
    queue::DeliveredRange range;
    range.keys = {.first = OrderKey(entry), .last = OrderKey(entry)};
    range.first = {.entry = queue::EntryIndex(entry), .slot = 0};
    sessions_.Notify(SessionId(id))->line.Deliver(ConsumerNumber(1), /*again=*/false, range);
    sessions_.Pump(reader_);
  }
  void Read() {
    const raft::Entry entry{.id = {.index = group_.reads.at(0).second.at(0), .term = raft::Term(1)},
                            .time = {},
                            .type = raft::EntryType::kNormal,
                            .payload = PublishOf(queue::Stamp(), {"a"}).payload.bytes};
    const auto is_live = [](raft::Index) { return true; };
    ASSERT_TRUE(reader_.OnRead(group_.reads.at(0).first, std::vector{entry}, is_live));
    sessions_.PumpWaiting(reader_);
  }
  // Returns the sessions that received outcomes.
  std::vector<SessionId> Send() {
    sessions_.Send(&group_);
    reader_.SendReads();
    std::vector<SessionId> sent;
    for (const Outcome& outcome : group_.Take<Outcome>()) sent.push_back(outcome.session);
    return sent;
  }

  FakeGroup group_;
  ContentReader reader_{&group_, 1 << 20};
  LeaderSessions sessions_;
};

TEST_F(LeaderSessionsTest, OnlyAttachedSessionsGetMessages) {
  sessions_.FindOrAdd(SessionId(1));
  EXPECT_EQ(sessions_.Notify(SessionId(1)), nullptr);
  EXPECT_EQ(sessions_.Notify(SessionId(2)), nullptr);
  LeaderSession& session = Attach(1);
  EXPECT_EQ(sessions_.Notify(SessionId(1)), &session);
}

TEST_F(LeaderSessionsTest, SendVisitsOnlyChangedSessions) {
  for (const uint64_t id : {1u, 2u, 3u}) Attach(id).line.Applied(SessionNumber(1));
  sessions_.Notify(SessionId(3));
  sessions_.Notify(SessionId(3));
  EXPECT_EQ(Send(), std::vector{SessionId(3)});
  EXPECT_TRUE(Send().empty());
  sessions_.Notify(SessionId(1));
  EXPECT_EQ(Send(), std::vector{SessionId(1)});
}

TEST_F(LeaderSessionsTest, ArrivedContentsAreSentWithoutAChange) {
  Attach(1);
  Deliver(1, 5);
  EXPECT_TRUE(Send().empty());
  EXPECT_TRUE(sessions_.HasClaims());
  base::IntervalSet claims;
  sessions_.AddClaims(&claims);
  EXPECT_TRUE(claims.Contains(5));
  Read();
  EXPECT_FALSE(sessions_.HasClaims());
  EXPECT_EQ(Send(), std::vector{SessionId(1)});
}

TEST_F(LeaderSessionsTest, EndedSessionIsRemovedWhenItsLineIsEmpty) {
  LeaderSession& session = Attach(1);
  Deliver(1, 5);
  session.line.End(SessionEnd::kDetached);
  session.epoch = {};
  session.is_over = true;
  sessions_.Touch(session);
  Send();
  EXPECT_EQ(sessions_.Find(SessionId(1)), &session);
  Read();
  EXPECT_EQ(Send(), std::vector{SessionId(1)});
  EXPECT_EQ(sessions_.Find(SessionId(1)), nullptr);
  EXPECT_FALSE(sessions_.HasClaims());
}

}  // namespace
}  // namespace warren::replication
