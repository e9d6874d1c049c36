// Attaching a session that has already sent commands: the queue must know the session and must not
// create it again. Otherwise its first message would be stored twice.
#include <gtest/gtest.h>

#include "replication/session/testing/fake_group.h"

namespace warren::replication::take_up_test {
namespace {

constexpr SessionId kSession{77};
constexpr NodeId kNode{2};

class TakeUpTest : public ::testing::Test {
 protected:
  void SetUp() override { replica_.StartLeading(raft::Term(1)); }

  // Returns the queue's answer to the attachment.
  Outcome Say(uint64_t epoch, SessionCommand command) {
    Commit(std::move(command));
    for (const Outcome& outcome : group_.Take<Outcome>()) {
      if (outcome.epoch == SessionEpoch(epoch)) return outcome;
    }
    ADD_FAILURE() << "no answer";
    return {};
  }
  bool Opens(uint64_t epoch) { return Say(epoch, AttachOf(kSession, epoch)).attached.size() == 1; }
  // Attaches a session that was attached in the epoch `known` and has sent commands.
  Outcome TakeUp(uint64_t epoch, uint64_t known) {
    const queue::AttachSession attach{
        .session = kSession, .epoch = SessionEpoch(epoch), .held = {}};
    return Say(epoch,
               CommandOf(StampFor(kSession, epoch, 0), PackTakeUp(attach, SessionEpoch(known))));
  }
  bool IsTakenUp(uint64_t epoch, uint64_t known) {
    return TakeUp(epoch, known).attached.size() == 1;
  }
  bool IsUnknown(uint64_t epoch, uint64_t known) {
    const Outcome outcome = TakeUp(epoch, known);
    return outcome.fate == SessionEnd::kUnknown && outcome.sequence == 0;
  }
  void Commit(SessionCommand command) {
    replica_.OnMessage(kNode, NodeId(1), std::move(command));
    group_.Commit(replica_);
  }
  void SuspectFor(uint64_t time) {
    replica_.OnNode(kNode, NodeNews::kSuspected, Incarnation(1));
    group_.Commit(replica_);
    group_.now = group_.now + time;
  }

  FakeGroup group_;
  QueueReplica replica_{QueueReplicaConfig(), &group_, QueueEventSinks()};
};

TEST_F(TakeUpTest, DoesNotCreateASession) {
  EXPECT_TRUE(IsUnknown(5, /*known=*/4));
  EXPECT_EQ(replica_.machine().GetCounts().sessions, 0u);
}

TEST_F(TakeUpTest, FindsTheSessionAtTheKnownOrALaterEpoch) {
  ASSERT_TRUE(Opens(2));
  EXPECT_TRUE(IsTakenUp(3, /*known=*/2));
  EXPECT_TRUE(IsTakenUp(4, /*known=*/2));  // The answer to the last attachment was lost.
}

TEST_F(TakeUpTest, SessionCreatedByALateAttachmentIsNotAccepted) {
  ASSERT_TRUE(Opens(2));
  Commit(PublishOf(StampFor(kSession, 2, 1), {"a"}));
  const queue::DetachSession detach{.session = kSession, .epoch = SessionEpoch(2)};
  Commit(CommandOf(StampFor(kSession, 2, 0), PackCommand(detach)));
  ASSERT_TRUE(Opens(1));
  EXPECT_TRUE(IsUnknown(3, /*known=*/2));
  EXPECT_TRUE(IsUnknown(4, /*known=*/2));
}

// The machine first processes expired timeouts. If no Tick arrived in time, that ends the session.
TEST_F(TakeUpTest, AttachmentThatEndsItsSessionDoesNotCreateIt) {
  ASSERT_TRUE(Opens(1));
  Commit(PublishOf(StampFor(kSession, 1, 1), {"a"}));
  const uint64_t timeout = replica_.machine().config().consumer_disconnected_timeout;
  SuspectFor(timeout - 1);
  EXPECT_TRUE(IsTakenUp(2, /*known=*/1));
  SuspectFor(timeout);
  EXPECT_TRUE(IsUnknown(3, /*known=*/2));
  EXPECT_EQ(replica_.machine().GetCounts().sessions, 0u);
}

}  // namespace
}  // namespace warren::replication::take_up_test
