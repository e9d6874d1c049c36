// Elections, votes and role changes.
#include <utility>

#include "base/check.h"
#include "raft/core/core.h"
#include "raft/core/leader.h"
#include "raft/core/member.h"

namespace warren::raft {
namespace {

void NoteVote(Member& member, NoteKind kind, const Message& message) {
  if (Note* note = member.AddNote(kind)) {
    note->peer = message.from;
    note->message = message.type;
    note->theirs = {.index = message.index, .term = message.log_term};
    note->count =
        member.config.election_ticks - std::min(member.config.election_ticks, member.clock.elapsed);
  }
}

}  // namespace

// ---- Roles ------------------------------------------------------------------------------------

void Core::BecomeFollower(Term term, NodeId leader) {
  if (term > member_->term) member_->EnterTerm(term);
  member_->ResetElectionClock();
  role_ = Following{.leader = leader};
  member_->role = Role::kFollower;
  member_->AddNote(NoteKind::kBecameFollower);
  member_->TraceState(TraceName::kBecomeFollower);
}

void Core::BecomeLeader() {
  WARREN_CHECK(member_->role == Role::kCandidate);
  member_->ResetElectionClock();
  member_->role = Role::kLeader;
  member_->TraceState(TraceName::kBecomeLeader);
  role_ = std::make_unique<Leader>(*member_);
  member_->AddNote(NoteKind::kBecameLeader);
  AsLeader()->BroadcastAppend(SendMode::kEvenIfEmpty);
}

// ---- Standing for election --------------------------------------------------------------------

void Core::StartElection(CampaignKind kind) {
  if (member_->role == Role::kLeader) {
    member_->AddNote(NoteKind::kAlreadyLeader);
    return;
  }
  if (!member_->IsPromotable()) {
    member_->AddNote(NoteKind::kCannotCampaign);
    return;
  }
  // The change may demote this member to a learner, or add a voter that this member would not ask.
  if (member_->HasUnappliedConfigChange()) {
    member_->AddNote(NoteKind::kCampaignWaitsForConfig);
    return;
  }
  member_->AddNote(NoteKind::kElectionStarted);
  RequestVotes(kind);
}

void Core::RequestVotes(CampaignKind kind) {
  const bool pre_vote = kind == CampaignKind::kPreVote;
  if (!pre_vote) {
    member_->EnterTerm(member_->term + 1);
    member_->ResetElectionClock();
    member_->vote = member_->config.id;
  }
  role_ = Campaigning{.pre_vote = pre_vote, .votes = {}};
  member_->role = pre_vote ? Role::kPreCandidate : Role::kCandidate;
  member_->AddNote(pre_vote ? NoteKind::kBecamePreCandidate : NoteKind::kBecameCandidate);
  if (!pre_vote) member_->TraceState(TraceName::kBecomeCandidate);

  const MessageType request = pre_vote ? MessageType::kPreVote : MessageType::kVote;
  const Term wanted = pre_vote ? member_->term + 1 : member_->term;
  for (const NodeId voter : member_->membership.AllVoters()) {
    const bool self = member_->IsSelf(voter);
    if (!self) {
      if (Note* note = member_->AddNote(NoteKind::kVoteRequested)) {
        note->peer = voter;
        note->message = request;
      }
    }
    // The candidate's own vote counts only when it is on disk, like any other vote.
    member_->Post(self ? VoteResponseTo(request) : request, voter, [&](Message& message) {
      message.term = wanted;
      message.incarnation = member_->incarnation;
      if (self) return;
      message.transfer = kind == CampaignKind::kTransfer;
      SetLogPosition(message);
    });
  }
}

// Without group heartbeats: asks `node` whether it is the leader. A pre-vote request does this,
// because a leader answers it with an append. The votes are not counted.
void Core::ProbeLeadership(NodeId node) {
  member_->Post(MessageType::kPreVote, node, [&](Message& message) {
    message.term = member_->term + 1;
    message.incarnation = member_->incarnation;
    SetLogPosition(message);
  });
}

// A learner may not campaign. Without this query, it would never find a leader that has no entries
// to send.
void Core::FindLeader() {
  if (!member_->membership.Contains(member_->config.id)) return;
  for (const NodeId voter : member_->membership.AllVoters()) {
    if (!member_->IsSelf(voter)) ProbeLeadership(voter);
  }
}

// Sets the position of the sender's log, for vote requests.
void Core::SetLogPosition(Message& message) const {
  message.index = member_->log.Last().index;
  message.log_term = member_->log.Last().term;
  SetCommit(message);
}

void Core::OnVoteResponse(const Message& message) {
  auto* campaign = std::get_if<Campaigning>(&role_);
  if (campaign == nullptr) return;
  const MessageType wanted =
      campaign->pre_vote ? MessageType::kPreVoteResponse : MessageType::kVoteResponse;
  // The response repeats the incarnation of the candidate. A response to a candidate's earlier
  // incarnation must not count.
  if (message.type != wanted || message.incarnation != member_->incarnation) return;

  if (Note* note = member_->AddNote(NoteKind::kVoteReceived)) {
    note->peer = message.from;
    note->message = message.type;
    note->rejected = message.reject;
  }
  campaign->votes.Record(message.from, !message.reject);
  if (Note* note = member_->AddNote(NoteKind::kVotesCounted)) {
    note->message = message.type;
    note->count = campaign->votes.Granted(member_->membership);
    note->other_count = campaign->votes.Rejected(member_->membership);
  }
  switch (campaign->votes.Result(member_->membership)) {
    case VoteResult::kPending:
      break;
    case VoteResult::kLost:
      BecomeFollower(member_->term, NodeId());
      break;
    case VoteResult::kWon:
      if (campaign->pre_vote) {
        RequestVotes(CampaignKind::kElection);
      } else if (campaign->votes.AnswerOf(member_->config.id).has_value()) {
        BecomeLeader();
      }
      // Otherwise the other voters answered before this member's own vote was written. It must not
      // lead before its term is on disk: after a crash it would campaign in the same term again,
      // get the same votes, and write different entries with the same ids.
      break;
  }
}

void Core::OnTimeoutNow(const Message& message) {
  if (!std::holds_alternative<Following>(role_)) {
    member_->AddNote(NoteKind::kTimeoutNowIgnored, message.from);
    return;
  }
  // No pre-vote is needed: the current leader has requested this election.
  member_->AddNote(NoteKind::kTimeoutNowReceived, message.from);
  StartElection(CampaignKind::kTransfer);
}

// ---- Voting -----------------------------------------------------------------------------------

// True if this member can assume that its leader is alive. For a leader: that a majority still
// follows it.
bool Core::HearsLeader() const {
  if (leader().IsNone()) return false;
  if (member_->config.liveness == Liveness::kGroup) {
    return member_->clock.elapsed < member_->config.election_ticks;
  }
  const auto* following = std::get_if<Following>(&role_);
  if (following == nullptr) return quorum_reachable_;
  const bool overdue = member_->clock.elapsed >= member_->config.election_ticks;
  return !following->suspected && !(ExpectsLeaderContact() && overdue);
}

// True if the leader must contact this member soon, so that its silence counts even if its node is
// alive. The leader may have stepped down, or been removed by an entry that this member holds and
// does not know to be committed. A leader would report the commit at each of its ticks. A leader
// whose removal this member has already applied steps down as soon as it applies it too.
bool Core::ExpectsLeaderContact() const {
  const auto* following = std::get_if<Following>(&role_);
  const bool doubted = following != nullptr &&
                       (following->doubted ||
                        (member_->IsVoter() && !member_->membership.IsVoter(following->leader)));
  return doubted || member_->log.CommitIndex() < member_->log.Last().index;
}

// Call when `node` sends a message that a leader never sends. If this member follows `node`, it
// stops doing so. With group heartbeats the missing heartbeats would reveal this; the liveness of a
// node says nothing about its groups.
void Core::StopFollowing(NodeId node) {
  if (member_->config.liveness != Liveness::kNode) return;
  auto* following = std::get_if<Following>(&role_);
  if (following == nullptr || following->leader != node) return;
  *following = Following{};
  member_->ResetElectionClock();
}

// With check_quorum, a leader that this member hears is in contact with a majority. A candidate
// against it has lost its connection to the leader, or was removed from the group. Neither is a
// reason to depose the leader.
bool Core::IgnoresVoteInLease(const Message& message) {
  StopFollowing(message.from);
  if (message.transfer || !HearsLeader()) return false;
  const bool ignores = member_->config.check_quorum;
  if (ignores) NoteVote(*member_, NoteKind::kVoteIgnoredInLease, message);
  const bool asks_first = message.type == MessageType::kPreVote;
  if (member_->config.liveness == Liveness::kNode && (ignores || asks_first))
    RequestLeaderContact();
  return ignores;
}

// Without group heartbeats, a candidate would not discover the leader by waiting, and members that
// refuse it would not notice that their leader has stepped down. Therefore a leader contacts all
// members. A follower asks its leader to do so, and stops trusting it if it stays silent.
void Core::RequestLeaderContact() {
  if (Leader* leading = AsLeader()) {
    leading->ContactAll();
  } else if (auto* following = std::get_if<Following>(&role_)) {
    if (!std::exchange(following->doubted, true)) member_->clock.elapsed = 0;
    ProbeLeadership(following->leader);
  }
}

void Core::OnVoteRequest(const Message& message) {
  const bool pre_vote = message.type == MessageType::kPreVote;
  const bool may_vote = member_->vote == message.from ||
                        (member_->vote.IsNone() && leader().IsNone()) ||
                        (pre_vote && message.term > member_->term);
  const EntryId candidates_last{.index = message.index, .term = message.log_term};
  const bool grant = may_vote && member_->log.IsUpToDate(candidates_last);
  // Learners vote, too. A learner may have been promoted without knowing it yet, and the candidate
  // may need its vote.
  NoteVote(*member_, grant ? NoteKind::kVoteCast : NoteKind::kVoteRefused, message);
  member_->Post(VoteResponseTo(message.type), message.from, [&](Message& response) {
    // A grant carries the requested term. For a pre-vote this is not the current term, and a
    // candidate that lags behind would ignore a response with a term above its own.
    response.term = grant ? message.term : member_->term;
    response.reject = !grant;
    response.incarnation = message.incarnation;
    SetCommit(response);
  });
  if (grant && !pre_vote) {
    member_->clock.elapsed = 0;
    member_->vote = message.from;
  }
}

// Adds this member's commit index to a vote request or response.
//
// A member uses the membership that it has applied, so it may campaign with an outdated one, in
// which a removed member refuses its vote (docs/decisions/0007). If this member holds an entry that
// another member knows to be committed, its log is committed up to that entry.
void Core::SetCommit(Message& message) const {
  if (member_->config.compatibility.votes_without_commit) return;
  message.commit = member_->log.CommitIndex();
  message.context = member_->log.TermAt(message.commit).value_or(Term()).value();
}

void Core::AdoptCommit(const Message& message) {
  const EntryId committed{.index = message.commit, .term = Term(message.context)};
  if (member_->role == Role::kLeader || committed.term == Term()) return;
  if (member_->log.Holds(committed)) member_->log.CommitTo(committed.index);
}

// ---- Amnesia ----------------------------------------------------------------------------------

void Core::MaybeEndAmnesia() {
  if (!member_->amnesia) return;
  const NodeId cured_by = member_->amnesia->CuredBy(member_->config.id, member_->membership,
                                                    member_->log, member_->apply.applied());
  if (cured_by.IsNone()) return;
  member_->amnesia.reset();
  if (member_->vote.IsNone()) member_->vote = cured_by;
  member_->AddNote(NoteKind::kAmnesiaCured, cured_by);
}

}  // namespace warren::raft
