#include "replication/host/shard/group_request_client.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/session/testing/fake_session_host.h"
#include "tests/support/status_matchers.h"

namespace warren::replication::group_request_client_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr GroupId kGroup(70);
constexpr absl::Duration kTimeout = absl::Seconds(30);

Reply ReplyOf(RequestId id, absl::StatusCode code, NodeId leader = {}) {
  return {.id = id, .code = code, .text = {}, .leader = leader, .answer = {}};
}

// The node is 1, and its shard 3.
class GroupRequestClientTest : public ::testing::Test {
 protected:
  // ---- Requests

  void Ask(std::vector<NodeId> members = {NodeId(1), NodeId(2), NodeId(3)}) {
    request_client_.Ask(kGroup, std::move(members), {GetStats()}, kTimeout,
                        [this](Reply reply) { answers_.push_back(std::move(reply)); });
  }
  // Returns the nodes that were asked since the last call. `asked_` is the last request.
  std::vector<uint64_t> TakeAsked() {
    std::vector<uint64_t> nodes;
    for (FakeSessionHost::Asked& each : std::exchange(host_.asked, {})) {
      nodes.push_back(each.to.value());
      asked_ = std::move(each.request);
    }
    return nodes;
  }
  void Answer(uint64_t node, absl::StatusCode code, NodeId leader = {}) {
    request_client_.OnReply(NodeId(node), ReplyOf(asked_.id, code, leader));
  }

  // ---- Groups

  GroupSpec Spec() const {
    return {.group = kGroup,
            .kind = GroupKind::kQueue,
            .voters = {NodeId(1), NodeId(2), NodeId(3)},
            .state = "first"};
  }
  void Create() {
    request_client_.CreateOnAll(
        Spec(), kTimeout, [this](absl::Status status) { done_.push_back(std::move(status)); });
  }
  void Created(uint64_t node, const absl::Status& status = absl::OkStatus()) {
    request_client_.OnCreated(NodeId(node), kGroup, status);
  }
  std::vector<uint64_t> TakeCreates() { return std::exchange(creates_, {}); }

  // ---- Time

  void Pass(absl::Duration span) {
    host_.now = host_.now + span;
    request_client_.Advance();
  }
  // Advances the time to the next deadline, which must be in the future.
  void PassToDeadline() {
    const std::optional<base::MonotonicTime> at = request_client_.NextDeadline();
    ASSERT_TRUE(at.has_value());
    ASSERT_GT(*at, host_.now);
    Pass(*at - host_.now);
  }

  FakeSessionHost host_;
  std::vector<uint64_t> creates_;
  GroupRequestClient request_client_{&host_, [this](NodeId to, const GroupSpec& spec) {
                                       EXPECT_EQ(spec.voters, Spec().voters);
                                       creates_.push_back(to.value());
                                     }};
  Request asked_;
  std::vector<Reply> answers_;
  std::vector<absl::Status> done_;
};

// ---- Requests ---------------------------------------------------------------------------------

TEST_F(GroupRequestClientTest, AbandonedRequestIsNotRepeated) {
  const RequestId id =
      request_client_.Ask(kGroup, {NodeId(1), NodeId(2)}, {GetStats()}, kTimeout,
                          [this](Reply reply) { answers_.push_back(std::move(reply)); });
  EXPECT_THAT(TakeAsked(), ElementsAre(1));
  request_client_.GiveUp(id);
  EXPECT_FALSE(request_client_.NextDeadline().has_value());
  Answer(1, absl::StatusCode::kOk);
  EXPECT_THAT(answers_, IsEmpty());
}

// The suspected leader would not answer. The member that named it is asked again, since a new
// leader may be elected soon.
TEST_F(GroupRequestClientTest, UnreachableLeaderIsNotAsked) {
  host_.suspected = {NodeId(2)};
  Ask({NodeId(2), NodeId(3)});
  EXPECT_THAT(TakeAsked(), ElementsAre(3));
  Answer(3, absl::StatusCode::kUnavailable, NodeId(2));
  EXPECT_THAT(TakeAsked(), IsEmpty());
  PassToDeadline();
  EXPECT_THAT(TakeAsked(), ElementsAre(3));
}

// The refusal was for a copy with the first ticket, and says nothing about the second one.
TEST_F(GroupRequestClientTest, ChangeIsSentWithATicketAndIgnoresAnswersForEarlierOnes) {
  const RequestId id = request_client_.Ask(
      kGroup, {NodeId(2)}, {queue::Purge(), GroupRequestClient::Effect::kChangesOnce}, kTimeout,
      [this](Reply reply) { answers_.push_back(std::move(reply)); });
  const auto issue = [this](uint64_t number) {
    TakeAsked();
    EXPECT_EQ(asked_.what, Question(GetTicket{30'000}));
    Reply reply = ReplyOf(asked_.id, absl::StatusCode::kOk);
    reply.answer = Ticket{.term = raft::Term(2), .number = number};
    request_client_.OnReply(NodeId(2), reply);
    request_client_.OnReply(NodeId(2), reply);
    EXPECT_THAT(TakeAsked(), ElementsAre(2));
    EXPECT_EQ(asked_.ticket.number, number);
  };
  issue(1);
  const RequestId first = asked_.id;
  Answer(2, absl::StatusCode::kAborted);
  issue(2);
  request_client_.OnReply(NodeId(2), ReplyOf(first, absl::StatusCode::kFailedPrecondition));
  EXPECT_THAT(answers_, IsEmpty());
  Answer(2, absl::StatusCode::kOk);
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(answers_[0].id, id);
}

TEST_F(GroupRequestClientTest, ChangeWithoutATicketCannotHaveBeenExecuted) {
  using Effect = GroupRequestClient::Effect;
  for (const Effect effect : {Effect::kChangesOnce, Effect::kChangesWithEachCopy}) {
    const RequestId id =
        request_client_.Ask(kGroup, {NodeId(2)}, {queue::Purge(), effect}, kTimeout, nullptr);
    EXPECT_EQ(request_client_.GiveUp(id), effect == Effect::kChangesWithEachCopy);
  }
}

// Each process counted from 1, so a slow leader's answer could end another request.
TEST_F(GroupRequestClientTest, AnswerForAnEarlierProcessIsIgnored) {
  Ask();
  request_client_.OnReply(NodeId(2), ReplyOf(RequestId(1), absl::StatusCode::kOk));
  EXPECT_THAT(answers_, IsEmpty());
}

TEST_F(GroupRequestClientTest, WipedNodeDoesNotRepeatItsIds) {
  const auto first_id = [this] {
    return GroupRequestClient(&host_, nullptr)
        .Ask(kGroup, {NodeId(2)}, {GetStats()}, kTimeout, nullptr);
  };
  const RequestId before = first_id();
  Pass(absl::Seconds(1));
  EXPECT_NE(first_id(), before);
}

TEST_F(GroupRequestClientTest, OwnNodeIsAskedFirst) {
  Ask({NodeId(3), NodeId(2), NodeId(1)});
  EXPECT_THAT(TakeAsked(), ElementsAre(1));
  EXPECT_EQ(asked_.shard, host_.shard());
  EXPECT_EQ(asked_.what, Question(GetStats()));
  Answer(1, absl::StatusCode::kOk);
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(answers_[0].code, absl::StatusCode::kOk);
  EXPECT_EQ(request_client_.NextDeadline(), std::nullopt);
}

TEST_F(GroupRequestClientTest, RefusalCountsAsAnAnswer) {
  for (const absl::StatusCode code :
       {absl::StatusCode::kFailedPrecondition, absl::StatusCode::kNotFound,
        absl::StatusCode::kInvalidArgument}) {
    Ask();
    TakeAsked();
    Answer(1, code);
    ASSERT_EQ(answers_.size(), 1u) << code;
    EXPECT_EQ(std::exchange(answers_, {})[0].code, code);
  }
}

TEST_F(GroupRequestClientTest, HintToTheLeaderIsFollowedImmediately) {
  Ask();
  TakeAsked();
  const RequestId id = asked_.id;
  Answer(1, absl::StatusCode::kUnavailable, NodeId(3));
  EXPECT_THAT(TakeAsked(), ElementsAre(3));
  EXPECT_EQ(asked_.id, id);
  Answer(3, absl::StatusCode::kOk);
  EXPECT_EQ(answers_.size(), 1u);
}

// Otherwise a node that names itself or no leader would be asked repeatedly without a pause.
TEST_F(GroupRequestClientTest, WithoutAHintTheNextNodeIsAskedAfterAPause) {
  for (const NodeId hint : {NodeId(), NodeId(1)}) {
    Ask();
    TakeAsked();
    Answer(1, absl::StatusCode::kUnavailable, hint);
    EXPECT_THAT(TakeAsked(), IsEmpty());
    PassToDeadline();
    EXPECT_THAT(TakeAsked(), ElementsAre(2));
    Answer(2, absl::StatusCode::kOk);
  }
}

TEST_F(GroupRequestClientTest, BusyLeaderIsAskedAgain) {
  Ask();
  TakeAsked();
  Answer(1, absl::StatusCode::kResourceExhausted);
  EXPECT_THAT(answers_, IsEmpty());
  PassToDeadline();
  EXPECT_EQ(TakeAsked().size(), 1u);
}

TEST_F(GroupRequestClientTest, NodesAreAskedInTurnAfterGrowingTimeouts) {
  Ask();
  EXPECT_THAT(TakeAsked(), ElementsAre(1));
  absl::Duration timeout = absl::Seconds(5);
  for (const uint64_t next : {2u, 3u}) {
    EXPECT_EQ(request_client_.NextDeadline(), host_.Now() + timeout);
    timeout *= 2;
    PassToDeadline();
    EXPECT_THAT(TakeAsked(), ElementsAre(next));
  }
}

TEST_F(GroupRequestClientTest, RequestsAreNotRepeatedTooEarly) {
  Ask();
  TakeAsked();
  Pass(*request_client_.NextDeadline() - host_.now - absl::Nanoseconds(1));
  EXPECT_THAT(TakeAsked(), IsEmpty());
}

// The leader may carry out a second copy after its answer, when others have changed the same
// object.
TEST_F(GroupRequestClientTest, ASlowLeaderIsNotSentTheQuestionAgain) {
  Ask({NodeId(2), NodeId(3)});
  TakeAsked();
  Pass(absl::Seconds(2));
  EXPECT_THAT(TakeAsked(), IsEmpty());
  Answer(2, absl::StatusCode::kOk);
  EXPECT_EQ(answers_.size(), 1u);
}

TEST_F(GroupRequestClientTest, SuspectedNodesAreSkipped) {
  host_.suspected = {NodeId(2)};
  Ask({NodeId(2), NodeId(3)});
  EXPECT_THAT(TakeAsked(), ElementsAre(3));
  PassToDeadline();
  EXPECT_THAT(TakeAsked(), ElementsAre(3));
}

TEST_F(GroupRequestClientTest, WaitsIfAllNodesAreSuspected) {
  host_.suspected = {NodeId(2), NodeId(3)};
  Ask({NodeId(2), NodeId(3)});
  PassToDeadline();
  EXPECT_THAT(TakeAsked(), IsEmpty());
  host_.suspected = {NodeId(2)};
  PassToDeadline();
  EXPECT_THAT(TakeAsked(), ElementsAre(3));
}

TEST_F(GroupRequestClientTest, BadNewsAboutTheAskedNodeRepeatsTheRequest) {
  for (const NodeNews news : {NodeNews::kSuspected, NodeNews::kRestarted, NodeNews::kBroken}) {
    Ask({NodeId(2), NodeId(3)});
    EXPECT_THAT(TakeAsked(), ElementsAre(2));
    request_client_.OnNode(NodeId(3), news);  // Not the one asked.
    request_client_.OnNode(NodeId(2), NodeNews::kTrusted);
    request_client_.Advance();
    EXPECT_THAT(TakeAsked(), IsEmpty());
    request_client_.OnNode(NodeId(2), news);
    request_client_.Advance();
    EXPECT_THAT(TakeAsked(), ElementsAre(3));
    Answer(3, absl::StatusCode::kOk);
  }
}

TEST_F(GroupRequestClientTest, LateSuccessCountsOnce) {
  Ask();
  TakeAsked();
  PassToDeadline();
  TakeAsked();
  Answer(1, absl::StatusCode::kUnavailable);  // Outdated: 2 is asked now.
  EXPECT_THAT(answers_, IsEmpty());
  Answer(1, absl::StatusCode::kOk);
  EXPECT_EQ(answers_.size(), 1u);
  Answer(2, absl::StatusCode::kOk);
  EXPECT_EQ(answers_.size(), 1u);
  request_client_.OnReply(NodeId(2), ReplyOf(RequestId(999), absl::StatusCode::kOk));
  EXPECT_EQ(answers_.size(), 1u);
}

TEST_F(GroupRequestClientTest, RequestsTimeOut) {
  Ask();
  for (int i = 0; i < 1000 && answers_.empty(); ++i) PassToDeadline();
  EXPECT_EQ(host_.now, base::MonotonicTime(kTimeout));
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(answers_[0].code, absl::StatusCode::kDeadlineExceeded);
  EXPECT_THAT(answers_[0].text, HasSubstr("group 70"));
  EXPECT_EQ(request_client_.NextDeadline(), std::nullopt);
  TakeAsked();
  Answer(1, absl::StatusCode::kOk);
  EXPECT_EQ(answers_.size(), 1u);
}

TEST_F(GroupRequestClientTest, RequestsAreIndependent) {
  Ask();
  TakeAsked();
  const RequestId first = asked_.id;
  Ask();
  TakeAsked();
  ASSERT_NE(asked_.id, first);
  Answer(1, absl::StatusCode::kOk);
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(answers_[0].id, asked_.id);
  request_client_.OnReply(NodeId(1), ReplyOf(first, absl::StatusCode::kOk));
  EXPECT_EQ(answers_.size(), 2u);
}

TEST_F(GroupRequestClientTest, AnswerCallbackMayStartARequest) {
  request_client_.Ask(kGroup, {NodeId(1)}, {GetStats()}, kTimeout, [this](const Reply&) { Ask(); });
  TakeAsked();
  Answer(1, absl::StatusCode::kOk);
  EXPECT_THAT(TakeAsked(), ElementsAre(1));
  Answer(1, absl::StatusCode::kOk);
  EXPECT_EQ(answers_.size(), 1u);
}

// Many at a time, so that the first answers find the container of the others full.
TEST_F(GroupRequestClientTest, TimeoutCallbackMayStartRequests) {
  int ended = 0;
  for (int i = 0; i < 4; ++i) {
    request_client_.Ask(kGroup, {NodeId(1)}, {GetStats()}, kTimeout, [this, &ended](const Reply&) {
      ++ended;
      for (int again = 0; again < 8; ++again) Ask();
    });
  }
  Pass(kTimeout);
  EXPECT_EQ(ended, 4);
  EXPECT_THAT(answers_, IsEmpty());
  Pass(kTimeout);
  EXPECT_EQ(answers_.size(), 32u);
}

// ---- Making groups ------------------------------------------------------------------------------

TEST_F(GroupRequestClientTest, GroupIsCreatedOnAllVoters) {
  Create();
  EXPECT_THAT(TakeCreates(), ElementsAre(1, 2, 3));
  Created(1);
  Created(3);
  EXPECT_THAT(done_, IsEmpty());
  Created(2);
  EXPECT_THAT(done_, ElementsAre(IsOk()));
  EXPECT_EQ(request_client_.NextDeadline(), std::nullopt);
}

TEST_F(GroupRequestClientTest, ExistingGroupCountsAsCreated) {
  Create();
  for (const uint64_t node : {1u, 2u, 3u}) Created(node, absl::AlreadyExistsError("made before"));
  EXPECT_THAT(done_, ElementsAre(IsOk()));
}

TEST_F(GroupRequestClientTest, MajorityOfTrustedVotersIsRequired) {
  host_.suspected = {NodeId(2), NodeId(3)};
  Create();
  Created(1);
  EXPECT_THAT(done_, IsEmpty());
  Created(1);  // A repeated answer does not count as another node.
  EXPECT_THAT(done_, IsEmpty());
  Created(3);
  EXPECT_THAT(done_, ElementsAre(IsOk()));
}

TEST_F(GroupRequestClientTest, SilentVoterIsNotAwaitedForLong) {
  Create();
  Created(1);
  Created(2);
  PassToDeadline();
  EXPECT_THAT(done_, ElementsAre(IsOk()));
}

TEST_F(GroupRequestClientTest, WithoutAMajorityTheCommandIsRepeated) {
  Create();
  Created(2);
  TakeCreates();
  PassToDeadline();
  EXPECT_THAT(done_, IsEmpty());
  EXPECT_THAT(TakeCreates(), ElementsAre(1, 3));
}

TEST_F(GroupRequestClientTest, BusyNodeGetsTheCommandAgain) {
  Create();
  TakeCreates();
  Created(1, absl::ResourceExhaustedError("busy"));
  EXPECT_THAT(done_, IsEmpty());
  PassToDeadline();
  EXPECT_THAT(TakeCreates(), ElementsAre(1, 2, 3));
}

TEST_F(GroupRequestClientTest, RefusalEndsTheCreationWithItsReason) {
  Create();
  Created(1);
  Created(2, absl::FailedPreconditionError("it was removed"));
  EXPECT_THAT(done_, ElementsAre(StatusIs(absl::StatusCode::kFailedPrecondition,
                                          HasSubstr("it was removed"))));
  Created(3);
  EXPECT_EQ(done_.size(), 1u);
  EXPECT_EQ(request_client_.NextDeadline(), std::nullopt);
}

TEST_F(GroupRequestClientTest, GroupIsCreatedByOneRequestAtATime) {
  Create();
  TakeCreates();
  Create();
  EXPECT_THAT(done_, ElementsAre(StatusIs(absl::StatusCode::kAlreadyExists)));
  EXPECT_THAT(TakeCreates(), IsEmpty());
  for (const uint64_t node : {1u, 2u, 3u}) Created(node);
  EXPECT_EQ(done_.size(), 2u);
  Create();  // That one is over.
  EXPECT_THAT(TakeCreates(), ElementsAre(1, 2, 3));
}

TEST_F(GroupRequestClientTest, CreationTimeoutReportsTheProgress) {
  Create();
  Created(1);
  for (int i = 0; i < 1000 && done_.empty(); ++i) PassToDeadline();
  EXPECT_EQ(host_.now, base::MonotonicTime(kTimeout));
  EXPECT_THAT(done_, ElementsAre(StatusIs(absl::StatusCode::kDeadlineExceeded,
                                          HasSubstr("on 1 of 3 nodes"))));
}

// NOLINTNEXTLINE(readability-function-size): a callback within a callback.
TEST_F(GroupRequestClientTest, CreationCallbackMayStartTheNextCreation) {
  int ended = 0;
  for (uint64_t group = 1; group <= 4; ++group) {
    GroupSpec spec = Spec();
    spec.group = GroupId(100 * group);
    request_client_.CreateOnAll(spec, kTimeout, [this, &ended, spec](const absl::Status&) {
      ++ended;
      for (uint64_t i = 1; i <= 8; ++i) {
        GroupSpec next = spec;
        next.group = GroupId(spec.group.value() + i);
        request_client_.CreateOnAll(
            next, kTimeout, [this](absl::Status status) { done_.push_back(std::move(status)); });
      }
    });
  }
  Pass(kTimeout);
  EXPECT_EQ(ended, 4);
  EXPECT_THAT(done_, IsEmpty());
  Pass(kTimeout);
  EXPECT_EQ(done_.size(), 32u);
}

TEST_F(GroupRequestClientTest, CreationThatIsSentOnceIsNotRepeated) {
  request_client_.CreateOnAll(
      Spec(), kTimeout, [this](absl::Status status) { done_.push_back(std::move(status)); },
      GroupRequestClient::Sends::kOnce);
  EXPECT_EQ(TakeCreates().size(), 3u);
  Pass(kTimeout / 2);
  EXPECT_THAT(TakeCreates(), IsEmpty());
  Created(1);
  Created(2);
  Pass(kTimeout / 4);
  EXPECT_THAT(done_, ::testing::ElementsAre(absl::OkStatus()));
}

TEST_F(GroupRequestClientTest, LateCreationAnswersAreIgnored) {
  Created(1);
  request_client_.OnCreated(NodeId(1), GroupId(71), absl::InternalError("another"));
  EXPECT_THAT(done_, IsEmpty());
}

}  // namespace
}  // namespace warren::replication::group_request_client_test
