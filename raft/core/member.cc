#include "raft/core/member.h"

#include <algorithm>

#include "base/check.h"

namespace warren::raft {
namespace {

// Returns whether no other member can know more. A learner may have become a voter by an entry that
// this member has lost or has not applied yet.
bool IsOnlyMember(const Member& member) {
  if (member.membership.AllMembers() != NodeSet{member.config.id}) return false;
  for (Index i = member.apply.applied() + 1; i <= member.log.Last().index; i = i + 1) {
    if (member.log.At(i).type == EntryType::kConfig) return false;
  }
  return true;
}

}  // namespace

MessageType VoteResponseTo(MessageType request) {
  return request == MessageType::kVote ? MessageType::kVoteResponse : MessageType::kPreVoteResponse;
}

bool WaitsForStore(MessageType type) {
  return type == MessageType::kAppendResponse || type == MessageType::kVoteResponse ||
         type == MessageType::kPreVoteResponse;
}

Member::Member(const Config& config_in, Log log_in, Recovered& recovered)
    : config(config_in),
      incarnation(recovered.incarnation),
      term(recovered.hard_state.term),
      vote(recovered.hard_state.vote),
      membership(std::move(recovered.membership)),
      log(std::move(log_in)),
      apply(recovered.applied, config.apply_bytes_max),
      sends_commits_at_once(config.compatibility.eager_commit_broadcast),
      rng(config.seed, config.id.value()) {
  if (recovered.hard_state.amnesiac && !IsOnlyMember(*this)) amnesia.emplace();
}

void Member::EnterTerm(Term new_term) {
  WARREN_CHECK(new_term > term);
  term = new_term;
  vote = NodeId();
  log.StartWriteEpoch();
  if (amnesia) amnesia->OnTermChange();
}

void Member::ResetElectionClock() {
  clock.elapsed = 0;
  clock.timeout = config.election_ticks + static_cast<uint32_t>(rng.Below(config.election_ticks));
}

bool Member::HasUnappliedConfigChange() const {
  for (Index i = apply.applied() + 1; i <= log.CommitIndex(); i = i + 1) {
    if (log.At(i).type == EntryType::kConfig) return true;
  }
  return false;
}

void Member::BecomeAmnesiac(NodeId leader, Index believed) {
  if (amnesia) return;
  amnesia.emplace();
  if (Note* note = AddNote(NoteKind::kAmnesiaFound)) {
    note->peer = leader;
    note->index = believed;
  }
}

Message& Member::Prepare(MessageType type, NodeId to) {
  bool wait = WaitsForStore(type);
  if (Planted<PlantedBug::kAckBeforeStore>() && type == MessageType::kAppendResponse) {
    wait = IsSelf(to);
  }
  if (Planted<PlantedBug::kSnapshotUsedBeforeSync>() && log.HasPendingSnapshot()) wait = false;
  Message& message = wait ? send_after_store.Add() : send_now.Add();
  message.type = type;
  message.from = config.id;
  message.to = to;
  // Proposals and reads are forwarded on behalf of a client and belong to no term.
  const bool termless = type == MessageType::kPropose || type == MessageType::kReadIndex;
  message.term = termless ? Term() : term;
  return message;
}

// If the last two messages acknowledge the same log and wait for the same write, updates the first
// one and returns true: the caller then removes `message`, the last one.
bool Member::MergesIntoPrevious(const Message& message) {
  if (config.compatibility.separate_acks || send_after_store.size() < 2) return false;
  if (&message != &send_after_store.back()) return false;
  if (message.type != MessageType::kAppendResponse || message.reject) return false;
  Message& previous = send_after_store[send_after_store.size() - 2];
  if (previous.type != message.type || previous.reject) return false;
  if (previous.to != message.to || previous.term != message.term) return false;
  previous.index = std::max(previous.index, message.index);
  previous.amnesiac = message.amnesiac;
  previous.commit = message.commit;
  return true;
}

Note* Member::AddNote(NoteKind kind) {
  if (!config.notes) return nullptr;
  Note& note = notes.emplace_back();
  note.kind = kind;
  note.term = term;
  note.vote = vote;
  note.last = log.Last();
  note.commit = log.CommitIndex();
  note.applied = apply.applied();
  note.applying = apply.applying();
  note.durable = log.DurableIndex();
  note.handed = log.HandedIndex();
  return &note;
}

void Member::AddNote(NoteKind kind, NodeId peer) {
  if (Note* note = AddNote(kind)) note->peer = peer;
}

TraceEvent Member::MakeTrace(TraceName name) const {
  TraceEvent event;
  event.name = name;
  event.node = config.id;
  event.term = term;
  event.vote = vote;
  event.commit = log.CommitIndex();
  event.role = role;
  event.last = log.Last().index;
  event.voters = membership.voters;
  event.outgoing = membership.outgoing;
  return event;
}

void Member::TraceState(TraceName name) {
  if (config.trace) trace.push_back(MakeTrace(name));
}

void Member::SetMembership(const Membership& next) {
  if (config.trace) {
    trace.push_back(MakeTrace(TraceName::kApplyConfChange));
    trace.back().new_voters = next.voters;
  }
  membership = next;
  AddNote(NoteKind::kConfigSwitched);
}

void Member::TraceSent(const Message& message) {
  if (const auto name = SentTraceName(message.type)) {
    trace.push_back(MakeTrace(*name));
    trace.back().has_message = true;
    trace.back().message = Traced(message);
  }
}

void Member::TraceReceived(const Message& message) {
  if (!config.trace) return;
  if (const auto name = ReceivedTraceName(message.type)) {
    trace.push_back(MakeTrace(*name));
    trace.back().has_message = true;
    trace.back().message = Traced(message);
  }
}

}  // namespace warren::raft
