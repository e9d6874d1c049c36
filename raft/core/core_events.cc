// Handles events from the host.
#include <algorithm>
#include <utility>

#include "raft/core/core.h"
#include "raft/core/leader.h"
#include "raft/core/member.h"

namespace warren::raft {

StepResult Core::On(const Tick&) {
  if (Leader* leading = AsLeader()) {
    if (!leading->Tick()) BecomeFollower(member_->term, NodeId());
    return {};
  }
  if (member_->amnesia) {
    NodeSet asked = member_->membership.AllVoters();
    // Nothing else tells a learner that this member has ceased to lead.
    for (const NodeId learner : member_->membership.learners) asked.Insert(learner);
    // A member that has lost its membership, too, asks the leader. The leader then resets its
    // progress for this member; otherwise it might never send the missing entries.
    if (asked.empty() && !leader().IsNone()) asked.Insert(leader());
    for (const NodeId other : asked) {
      if (member_->IsSelf(other)) continue;
      member_->Post(MessageType::kTermQuery, other, [&](Message& query) {
        query.index = member_->log.Last().index;
        query.incarnation = member_->incarnation;
      });
    }
  }
  // A follower does not time out while its leader's node is trusted.
  const bool node_decides = member_->config.liveness == Liveness::kNode && !ExpectsLeaderContact();
  if (node_decides && HearsLeader()) return {};
  ElectionClock& clock = member_->clock;
  if (++clock.elapsed < clock.timeout) return {};
  if (member_->IsPromotable()) {
    clock.elapsed = 0;
    return On(Campaign{});
  }
  if (member_->config.liveness == Liveness::kNode) {
    clock.elapsed = 0;
    FindLeader();
  }
  return {};
}

bool Core::MembershipIsSettled() const {
  const Leader* const leading = AsLeader();
  return leading != nullptr && leading->MembershipIsSettled();
}

bool Core::WantsTick() const {
  if (const Leader* leading = AsLeader()) return leading->WantsTick();
  if (member_->amnesia || member_->config.liveness == Liveness::kGroup) return true;
  return !HearsLeader() || ExpectsLeaderContact();
}

StepResult Core::On(const Campaign&) {
  StartElection(member_->config.pre_vote ? CampaignKind::kPreVote : CampaignKind::kElection);
  return {};
}

// ---- Proposals, transfers, reads --------------------------------------------------------------

StepResult Core::On(const Propose& event) {
  if (Leader* leading = AsLeader()) return leading->Propose(event);
  Message message;
  message.type = MessageType::kPropose;
  message.from = member_->config.id;
  for (const base::Bytes& payload : event.payloads) {
    message.entries.push_back({.id = {}, .time = event.clock, .payload = payload});
  }
  return OnProposeMessage(message);
}

StepResult Core::On(const ProposeConfigChange& event) {
  if (Leader* leading = AsLeader()) return leading->ProposeChange(event.change, event.clock);
  Message message;
  message.type = MessageType::kPropose;
  message.from = member_->config.id;
  message.entries.push_back({.id = {},
                             .time = event.clock,
                             .type = EntryType::kConfig,
                             .payload = EncodeConfigChange(event.change)});
  return OnProposeMessage(message);
}

StepResult Core::On(const TransferLeadership& event) {
  Leader* leading = AsLeader();
  if (leading == nullptr) return {.outcome = Outcome::kNotLeader, .first = {}};
  return {.outcome = leading->Transfer(event.to), .first = {}};
}

StepResult Core::On(const ReadRequest& event) {
  if (member_->MustNotVote()) return {.outcome = Outcome::kRefused, .first = {}};
  if (Leader* leading = AsLeader()) {
    leading->Read(member_->config.id, event.id);
    return {};
  }
  if (leader().IsNone()) {
    member_->AddNote(NoteKind::kReadNoLeader);
    return {.outcome = Outcome::kNoLeader, .first = {}};
  }
  member_->Post(MessageType::kReadIndex, leader(),
                [&](Message& message) { message.context = event.id.value(); });
  return {};
}

StepResult Core::On(const ForgetLeader&) {
  auto* following = std::get_if<Following>(&role_);
  if (following == nullptr) return {};
  if (member_->config.read_mode == ReadMode::kLease) {
    // Followers would vote against a leader that still relies on its lease to answer reads.
    member_->AddNote(NoteKind::kForgetRefused);
    return {.outcome = Outcome::kRefused, .first = {}};
  }
  if (following->leader.IsNone()) return {};
  member_->AddNote(NoteKind::kLeaderForgotten, following->leader);
  *following = Following{};
  return {};
}

// ---- Disk and state machine -------------------------------------------------------------------

namespace {

// Notes why a finished write has no effect. Mirrors Log::MarkDurable().
void NoteStored(Member& member, const WriteTicket& ticket) {
  const EntryId written = ticket.last;
  if (!member.config.notes || written.index == Index()) return;
  const Log& log = member.log;
  if (ticket.term < member.term) {
    member.AddNote(NoteKind::kStaleWriteIgnored)->other_term = ticket.term;
  } else if (written.index <= log.DurableIndex() || written.index > log.Last().index) {
    member.AddNote(NoteKind::kStoredEntryGone)->index = written.index;
  } else if (!log.Holds(written)) {
    Note* note = member.AddNote(NoteKind::kStoredEntryReplaced);
    note->theirs = written;
    note->other_term = log.TermAt(written.index).value_or(Term());
  }
}

}  // namespace

StepResult Core::On(const Stored& event) {
  Log& log = member_->log;
  NoteStored(*member_, event.ticket);
  const bool waited = log.HasPendingSnapshot();
  log.MarkDurable(event.ticket, member_->config.planted_bug);
  if (waited && !log.HasPendingSnapshot()) {
    // Not earlier: until the snapshot is installed, the host continues to apply older entries,
    // including membership changes.
    member_->apply.JumpTo(log.Base().index);
    member_->SetMembership(log.LatestSnapshot()->membership);
  }
  MaybeEndAmnesia();
  return {};
}

StepResult Core::On(const Applied& event) {
  size_t bytes = 0;
  for (Index i = member_->apply.applied() + 1; i <= event.index; i = i + 1) {
    if (member_->log.InMemory(i)) bytes += member_->log.At(i).payload.size();
  }
  member_->apply.Finish(member_->log, event.index);
  if (Leader* leading = AsLeader()) leading->OnApplied(bytes);
  MaybeEndAmnesia();
  return {};
}

// An impossible change has no effect. All members apply it to the same membership, so all reach the
// same result.
StepResult Core::On(const ApplyConfigChange& event) {
  if (event.index <= member_->apply.applied()) return {.outcome = Outcome::kRefused, .first = {}};
  const ChangeResult result = Change(member_->membership, event.change);
  const auto* next = std::get_if<Membership>(&result);
  if (next == nullptr) return {.outcome = Outcome::kInvalidChange, .first = {}};
  member_->SetMembership(*next);
  // A candidate can learn of its removal from a vote.
  if (member_->role != Role::kFollower && !member_->IsVoter() &&
      member_->config.step_down_on_removal) {
    BecomeFollower(member_->term, NodeId());
  } else if (Leader* leading = AsLeader()) {
    leading->OnMembershipChanged();
  } else if (!next->IsVoter(leader())) {
    // The leader steps down when it applies this change, and cannot campaign again.
    StopFollowing(leader());
  }
  return {};
}

StepResult Core::On(const SnapshotTaken& event) {
  member_->log.OfferSnapshot(event.snapshot);
  return {};
}

StepResult Core::On(const Compact& event) {
  const Log& log = member_->log;
  const SnapshotRef& snapshot = log.LatestSnapshot();
  if (log.HasPendingSnapshot() || snapshot == nullptr) {
    return {.outcome = Outcome::kRefused, .first = {}};
  }
  member_->log.CompactTo(std::min(
      {event.index, snapshot->last.id.index, member_->apply.applied(), log.DurableIndex()}));
  return {};
}

StepResult Core::On(const Evict& event) {
  const Log& log = member_->log;
  member_->log.EvictTo(std::min({event.index, member_->apply.applied(), log.DurableIndex()}));
  return {};
}

// ---- Peers ------------------------------------------------------------------------------------

StepResult Core::On(const Loaded& event) {
  if (Leader* leading = AsLeader()) leading->OnLoaded(event);
  return {};
}

StepResult Core::On(const SnapshotReport& event) {
  if (Leader* leading = AsLeader()) leading->OnSnapshotReport(event);
  return {};
}

StepResult Core::On(const PeerUnreachable& event) {
  if (Leader* leading = AsLeader()) leading->OnUnreachable(event.peer);
  return {};
}

StepResult Core::On(const LeaderSuspected&) {
  auto* following = std::get_if<Following>(&role_);
  if (following == nullptr || following->leader.IsNone() || following->suspected) return {};
  following->suspected = true;
  // The failure detector has already waited for an election timeout. Only the random part remains,
  // which keeps the members from campaigning simultaneously.
  member_->clock.elapsed = std::max(member_->clock.elapsed, member_->config.election_ticks);
  return {};
}

StepResult Core::On(const LeaderTrusted&) {
  auto* following = std::get_if<Following>(&role_);
  if (following == nullptr) return {};
  following->suspected = false;
  member_->clock.elapsed = 0;
  return {};
}

StepResult Core::On(const QuorumReachable& event) {
  quorum_reachable_ = event.reachable;
  const bool lost = !event.reachable && member_->config.check_quorum;
  if (lost && member_->role == Role::kLeader && member_->config.liveness == Liveness::kNode) {
    member_->AddNote(NoteKind::kQuorumLost);
    BecomeFollower(member_->term, NodeId());
  }
  return {};
}

}  // namespace warren::raft
