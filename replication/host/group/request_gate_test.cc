#include "replication/host/group/request_gate.h"

#include <string>
#include <utility>

#include "gtest/gtest.h"

#include "base/crc32c.h"
#include "replication/host/group_spec.h"
#include "replication/protocol/versions.h"

namespace warren::replication::request_gate_test {
namespace {

using Verdict = RequestGate::Verdict;

constexpr NodeId kSender(2);
constexpr absl::Duration kLife = absl::Seconds(30);

Reply Purged(uint64_t messages) {
  Reply reply;
  reply.answer = Counted{messages};
  return reply;
}

class RequestGateTest : public ::testing::Test {
 protected:
  Ticket Issue(uint64_t term = 2, uint64_t version = 0) {
    return gate_.Issue(raft::Term(term), clock_.Now(), {30'000, version}).value();
  }
  Verdict Admit(Ticket ticket, Question what = queue::Purge()) {
    const Request request{
        .id = RequestId(ticket.number), .what = std::move(what), .ticket = ticket};
    return gate_.Admit(kSender, request, clock_.Now());
  }
  void Answer(Ticket ticket, absl::StatusCode code) {
    Reply reply;
    reply.id = RequestId(ticket.number);
    reply.code = code;
    gate_.OnAnswered(kSender, 0, reply);
  }
  Ticket Execute() {
    const Ticket ticket = Issue();
    EXPECT_EQ(Admit(ticket), Verdict::kExecute);
    gate_.OnProposed(ticket);
    gate_.OnApplied(ticket, Purged(7));
    gate_.Advance(clock_);
    return ticket;
  }
  void Pass(absl::Duration span) {
    clock_.Advance(span);
    gate_.Advance(clock_);
  }

  base::ManualClock clock_;
  RequestGate gate_{/*seed=*/1000};
};

TEST_F(RequestGateTest, OnlyTheFirstCopyIsExecuted) {
  const Ticket ticket = Issue();
  EXPECT_EQ(Admit(ticket), Verdict::kExecute);
  EXPECT_EQ(Admit(ticket), Verdict::kPending);
  gate_.OnProposed(ticket);
  Answer(ticket, absl::StatusCode::kUnavailable);  // The entry may still be committed.
  EXPECT_EQ(Admit(ticket), Verdict::kPending);
  gate_.OnApplied(ticket, Purged(7));
  EXPECT_EQ(Admit(ticket), Verdict::kExecuted);
  EXPECT_EQ(gate_.results().Find(ticket), Purged(7));
}

TEST_F(RequestGateTest, BusyMachineGetsTheRequestAgainButARefusalIsFinal) {
  const Ticket ticket = Issue();
  EXPECT_EQ(Admit(ticket), Verdict::kExecute);
  Answer(ticket, absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(Admit(ticket), Verdict::kExecute);
  Answer(ticket, absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(Admit(ticket), Verdict::kVoid);
}

TEST_F(RequestGateTest, TicketEndsWithItsTermOrItsSendersTimeout) {
  const Ticket old = Issue();
  gate_.EndTerm();
  const Ticket late = Issue(3);
  EXPECT_EQ(Admit(old), Verdict::kVoid);
  clock_.Advance(kLife + absl::Seconds(1));
  EXPECT_EQ(Admit(late), Verdict::kVoid);
}

TEST_F(RequestGateTest, ConfigurationDoesNotFollowANewerOne) {
  const Ticket older = Issue();
  const Ticket purge = Issue();
  EXPECT_EQ(Admit(Issue(), queue::Configure()), Verdict::kExecute);
  EXPECT_EQ(Admit(older, queue::Configure()), Verdict::kVoid);
  EXPECT_EQ(Admit(purge), Verdict::kExecute);
}

TEST_F(RequestGateTest, LowerVersionIsRefusedEvenWithALaterTicketOfAnotherLeader) {
  const Ticket newer = Issue(2, /*version=*/20);
  EXPECT_EQ(Admit(newer), Verdict::kExecute);
  EXPECT_EQ(Admit(Issue(2, /*version=*/10)), Verdict::kOutdated);
  gate_.OnProposed(newer);
  gate_.OnApplied(newer, {});
  const std::string stored = gate_.results().Encode(/*bytes_max=*/0);
  gate_ = RequestGate(/*seed=*/1);
  gate_.Restore(ResultTable::Decode(stored).value());
  EXPECT_EQ(Admit(Issue(3, /*version=*/10)), Verdict::kOutdated);
  EXPECT_EQ(Admit(Issue(3, /*version=*/20)), Verdict::kExecute);
  EXPECT_EQ(Admit(Issue(3)), Verdict::kExecute);
}

TEST_F(RequestGateTest, SuccessWithoutAnEntryIsRemembered) {
  const Ticket ticket = Issue();
  EXPECT_EQ(Admit(ticket), Verdict::kExecute);
  Answer(ticket, absl::StatusCode::kOk);
  EXPECT_EQ(Admit(ticket), Verdict::kExecuted);
}

TEST_F(RequestGateTest, IdleGroupKeepsFewResultsAndNoTimer) {
  const Ticket first = Execute();
  EXPECT_FALSE(gate_.NextDeadline().has_value());
  Issue();  // Never used.
  Ticket last;
  for (int i = 0; i < 100; ++i) last = Execute();
  Pass(RequestGate::kSweepEvery);
  EXPECT_GT(gate_.results().size(), 90u);
  Pass(RequestGate::kSweepEvery);
  EXPECT_EQ(gate_.results().size(), RequestGate::kResultsKept);
  EXPECT_FALSE(gate_.NextDeadline().has_value());
  EXPECT_EQ(Admit(first), Verdict::kForgotten);
  EXPECT_EQ(Admit(last), Verdict::kExecuted);
}

TEST_F(RequestGateTest, NumbersOfTicketsAndResultsAreLimited) {
  const Ticket first = Execute();
  for (size_t i = 0; i < ResultTable::kResultsMax; ++i) Execute();
  EXPECT_EQ(gate_.results().size(), ResultTable::kResultsMax);
  EXPECT_EQ(Admit(first), Verdict::kForgotten);
  for (size_t i = 0; i < RequestGate::kTicketsMax; ++i) Issue();
  EXPECT_FALSE(gate_.Issue(raft::Term(2), clock_.Now(), {}).has_value());
}

TEST_F(RequestGateTest, SnapshotKnowsWhichResultsDidNotFit) {
  const Ticket first = Execute();
  const Ticket last = Execute();
  const Ticket unused = Issue();
  const base::Bytes state =
      AddResults(SealState(GroupKind::kQueue, "state", kProtocolMax), gate_.results().Encode(60));
  const absl::StatusOr<KindAndState> opened = OpenState(state);
  ASSERT_TRUE(opened.ok());
  EXPECT_EQ(opened->state(), "state");
  EXPECT_EQ(KindOfState(state), GroupKind::kQueue);
  gate_ = RequestGate(/*seed=*/1);
  gate_.Restore(ResultTable::Decode(opened->results.view()).value());
  EXPECT_EQ(Admit(first), Verdict::kForgotten);
  EXPECT_EQ(Admit(last), Verdict::kExecuted);
  EXPECT_EQ(Admit(unused), Verdict::kVoid);
  const std::string_view bytes = opened->results.view();
  EXPECT_FALSE(ResultTable::Decode(bytes.substr(0, bytes.size() - 1)).has_value());
}

TEST(TicketTest, EntryGivesBackItsTicketAndItsPayload) {
  const Ticket ticket{.term = raft::Term(3), .number = 4, .version = 5};
  const SealedPayload plain{.bytes = base::Bytes::Copy("x"), .crc = base::Crc32c("x")};
  EXPECT_EQ(WithTicket({}, plain), plain);
  const SealedPayload payload = WithTicket(ticket, plain);
  EXPECT_EQ(payload.bytes.view(),
            std::string("\xFA\3\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0x", 26));
  EXPECT_EQ(TicketOf(payload.bytes), ticket);
  const raft::Entry entry{
      .id = {}, .time = {}, .crc_known = true, .crc = payload.crc, .payload = payload.bytes};
  EXPECT_EQ(WithoutTicket(entry).PayloadCrc(), plain.crc);
}

}  // namespace
}  // namespace warren::replication::request_gate_test
