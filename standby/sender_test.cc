#include "standby/sender.h"

#include <map>
#include <memory>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace warren::standby {
namespace {

// One node with two queues. The reader has both up to index 5.
class SenderTest : public ::testing::Test {
 protected:
  static raft::LogTime At(uint64_t second) { return raft::LogTime(second * 1'000'000); }

  // Queues with the head 0 have no leader.
  void Poll(uint64_t second, const std::map<uint64_t, uint64_t>& heads) {
    NodeReport report{.node = raft::NodeId(1)};
    std::vector<GroupId> queues;
    for (const auto& [queue, head] : heads) {
      queues.emplace_back(queue);
      report.replicas.emplace_back(
          GroupId(queue), ReplicaState{raft::Term(1), head > 0, Index(head), {raft::NodeId(1)}});
    }
    sender_.BeginPoll(At(second));
    sender_.SetQueues(queues);
    sender_.EndPoll({&report, 1});
  }

  void Read(uint64_t through, Piece::Kind kind = Piece::Kind::kEntries) {
    const std::optional<ReadRequest> read = sender_.NextRead();
    ASSERT_TRUE(read);
    sender_.OnRead(read->queue,
                   Piece{read->queue, kind, read->from, {Index(through), Index(through)}});
  }

  std::string Sent() {
    std::string text;
    for (const Item& item : sender_.TakeItems()) {
      if (const auto* const piece = std::get_if<Piece>(&item)) {
        absl::StrAppend(&text, "piece of ", piece->queue.value());
      } else if (const auto* const end = std::get_if<RoundEnd>(&item)) {
        text += end->is_safe ? absl::StrCat("safe at ", end->time.value() / 1'000'000) : "end";
        for (const GroupId queue : end->incomplete) absl::StrAppend(&text, " but ", queue.value());
      } else {
        text += "deletion";
      }
      text += "; ";
    }
    return text;
  }

  Sender sender_{
      {}, {{GroupId(1), {Index(5), Index(5)}}, {GroupId(2), {Index(5), Index(5)}}}, At(0)};
};

TEST_F(SenderTest, IdleQueuesAreNotRead) {
  Poll(1, {{1, 5}, {2, 5}});
  EXPECT_FALSE(sender_.NextRead());
  EXPECT_EQ(Sent(), "safe at 1; ");
}

TEST_F(SenderTest, SlowConnectionMakesTheRoundLongerAndNamesNoQueue) {
  Poll(1, {{1, 7}, {2, 5}});
  Poll(100, {{1, 900}, {2, 5}});
  EXPECT_EQ(Sent(), "");
  Read(7);
  EXPECT_EQ(Sent(), "piece of 1; safe at 1; ");
}

TEST_F(SenderTest, QueueWithoutLeaderDelaysOnlyOneRound) {
  Poll(0, {{1, 5}, {2, 5}});
  Poll(1, {{1, 5}, {2, 0}});
  Poll(29, {{1, 5}, {2, 0}});
  EXPECT_EQ(Sent(), "safe at 0; ");
  Poll(30, {{1, 5}, {2, 0}});
  Poll(31, {{1, 5}, {2, 0}});
  Poll(32, {{1, 5}, {2, 6}});
  Read(6);
  EXPECT_EQ(Sent(), "safe at 1 but 2; safe at 31 but 2; piece of 2; safe at 32; ");
}

TEST_F(SenderTest, ShortConnectionGetsACutDespiteAQueueWithoutLeader) {
  Poll(1, {{1, 5}, {2, 0}});
  Poll(6, {{1, 5}, {2, 0}});
  EXPECT_EQ(Sent(), "safe at 1 but 2; ");
}

TEST_F(SenderTest, LongRoundStillWaitsForAnElection) {
  Poll(1, {{1, 7}, {2, 5}});
  Poll(100, {{1, 0}, {2, 5}});
  Poll(101, {{1, 7}, {2, 5}});
  Read(7);
  EXPECT_EQ(Sent(), "piece of 1; safe at 1; ");
}

TEST_F(SenderTest, RoundWithASnapshotIsNotSafe) {
  Poll(1, {{1, 50}, {2, 5}});
  Read(50, Piece::Kind::kSnapshot);
  Poll(2, {{1, 50}, {2, 5}});
  EXPECT_EQ(Sent(), "piece of 1; end; safe at 2; ");
}

TEST_F(SenderTest, AWholePollCanSeparateASnapshotFromTheTargetsThatReleaseIt) {
  std::destroy_at(&sender_);
  std::construct_at(&sender_, SenderConfig{.skips_first_poll = true}, Positions(), At(0));
  Poll(1, {{1, 50}});
  Read(50, Piece::Kind::kSnapshot);
  Poll(2, {{1, 50}});
  EXPECT_EQ(Sent(), "piece of 1; end; ");
  Poll(3, {{1, 50}});
  EXPECT_EQ(Sent(), "safe at 3; ");
  EXPECT_EQ(sender_.targets_time(), At(3));
}

TEST_F(SenderTest, DeletionOfAnAwaitedQueueRaisesTheOtherTargets) {
  Poll(1, {{1, 7}, {2, 5}});
  Poll(2, {{2, 6}});
  Read(6);
  EXPECT_EQ(Sent(), "deletion; piece of 2; safe at 2; ");
}

TEST_F(SenderTest, RewoundLogIsReadAlthoughTheReaderHasAHigherIndex) {
  const raft::NodeId node(1);
  const Position head{Index(3), Index(3), raft::Term(2)};
  const NodeReport report{
      .node = node,
      .replicas = {{GroupId(1), ReplicaState{head.term, true, head.through, {node}, head.term}}}};
  Poll(0, {{1, 5}, {2, 5}});
  sender_.BeginPoll(At(1));
  sender_.EndPoll({&report, 1});
  ASSERT_EQ(sender_.NextRead().value().queue, GroupId(1));
  sender_.OnRead(GroupId(1), Piece{.queue = GroupId(1),
                                   .kind = Piece::Kind::kSnapshot,
                                   .from = {},
                                   .to = head,
                                   .restarts = true});
  sender_.BeginPoll(At(2));
  sender_.EndPoll({&report, 1});
  EXPECT_EQ(Sent(), "safe at 0; piece of 1; end; safe at 2; ");
}

TEST_F(SenderTest, QueueWithoutLeaderDelaysTheCoverageOfNoOther) {
  Poll(1, {{1, 5}, {2, 5}});
  Poll(2, {{1, 6}, {2, 0}});
  EXPECT_EQ(sender_.GetCoverage().TimeOf(GroupId(1)), At(1));
  Read(6);
  EXPECT_EQ(sender_.GetCoverage().TimeOf(GroupId(1)), At(2));
  EXPECT_EQ(sender_.GetCoverage().TimeOf(GroupId(2)), At(1));
}

TEST_F(SenderTest, CoverageAdvancesWhileAQueueStaysBehind) {
  Poll(1, {{1, 7}, {2, 5}});
  Poll(2, {{1, 9}, {2, 5}});
  Poll(3, {{1, 11}, {2, 5}});
  EXPECT_EQ(sender_.GetCoverage().TimeOf(GroupId(1)), raft::LogTime());
  Read(10);
  EXPECT_EQ(sender_.GetCoverage().TimeOf(GroupId(1)), At(2));
}

TEST_F(SenderTest, CancelledPollCoversNothing) {
  Poll(1, {{1, 5}, {2, 5}});
  sender_.BeginPoll(At(2));
  sender_.CancelPoll();
  const NodeReport report{.node = raft::NodeId(1)};
  sender_.EndPoll({&report, 1});
  EXPECT_EQ(sender_.GetCoverage().time, At(1));
}

TEST_F(SenderTest, EachLaneHasItsOwnTurns) {
  sender_.SetLane(GroupId(2), Lane::kUrgent);
  Poll(1, {{1, 7}, {2, 7}});
  EXPECT_EQ(sender_.NextRead(Lane::kUrgent).value().queue, GroupId(2));
  EXPECT_FALSE(sender_.NextRead(Lane::kUrgent));
  EXPECT_EQ(sender_.NextRead().value().queue, GroupId(1));
}

TEST_F(SenderTest, FullCopyDelaysNoRoundAndIsReadRarely) {
  sender_.SetFull(GroupId(2), 100);
  Poll(1, {{1, 5}, {2, 5}});
  Poll(2, {{1, 5}, {2, 9}});
  EXPECT_EQ(sender_.NextRead().value().full_entries, 100u);
  sender_.OnRead(GroupId(2), std::nullopt);
  Poll(3, {{1, 5}, {2, 9}});
  EXPECT_FALSE(sender_.NextRead());
  EXPECT_EQ(Sent(), "safe at 1; safe at 2 but 2; safe at 3 but 2; ");
  Poll(4, {{1, 5}, {2, 9}});
  EXPECT_TRUE(sender_.NextRead());
}

TEST_F(SenderTest, NoRoundEndsAtAPositionOfAnotherHistory) {
  const raft::NodeId node(1);
  const raft::Term term(3);
  const auto ends_round = [&](BranchId own, uint64_t head, BranchId of_head) {
    Sender sender({}, {{GroupId(1), {Index(5), Index(5), term, own}}}, At(0));
    const ReplicaState state{term, true, Index(head), {node}, term, of_head};
    const NodeReport report{.node = node, .replicas = {{GroupId(1), state}}};
    sender.BeginPoll(At(1));
    sender.EndPoll({&report, 1});
    const bool has_ended = !sender.TakeItems().empty();
    EXPECT_NE(sender.NextRead().has_value(), has_ended);
    return has_ended;
  };
  EXPECT_TRUE(ends_round(BranchId(8), 5, BranchId(8)));
  EXPECT_FALSE(ends_round(BranchId(8), 5, BranchId(9)));
  EXPECT_FALSE(ends_round(BranchId(8), 3, BranchId(9)));
  EXPECT_FALSE(ends_round(BranchId(), 5, BranchId(9)));
  EXPECT_FALSE(ends_round(BranchId(), 3, BranchId()));
}

TEST_F(SenderTest, LargeFullCopyIsReadMoreRarely) {
  sender_.SetFull(GroupId(2), 1'000'000);
  Poll(1, {{1, 5}, {2, 9}});
  sender_.OnRead(sender_.NextRead().value().queue, std::nullopt);
  Poll(20, {{1, 5}, {2, 9}});
  EXPECT_FALSE(sender_.NextRead());
  Poll(21, {{1, 5}, {2, 9}});
  EXPECT_TRUE(sender_.NextRead());
}

TEST_F(SenderTest, FailedReadIsRepeatedAfterTheNextPoll) {
  Poll(1, {{1, 7}, {2, 5}});
  sender_.OnRead(sender_.NextRead()->queue, std::nullopt);
  EXPECT_FALSE(sender_.NextRead());
  Poll(2, {{1, 7}, {2, 5}});
  EXPECT_TRUE(sender_.NextRead());
}

}  // namespace
}  // namespace warren::standby
