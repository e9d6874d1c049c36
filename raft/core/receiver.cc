#include "raft/core/receiver.h"

#include <algorithm>

namespace warren::raft {
namespace {

// Sets the fields that all responses to an append have in common.
void Sign(const Member& member, Message& response) {
  response.amnesiac = member.MustNotVote();
  response.incarnation = member.incarnation;
  // With group heartbeats the commit index is repeated regularly. Without them the leader must know
  // that it has arrived.
  if (member.config.liveness == Liveness::kNode) response.commit = member.log.CommitIndex();
}

void Acknowledge(Member& member, NodeId leader, Index index) {
  member.Post(MessageType::kAppendResponse, leader, [&](Message& response) {
    response.index = index;
    Sign(member, response);
  });
}

// Refuses the append and reports the largest local entry whose term is not above that of the
// leader's entry. This is where the logs may match; it saves the leader one probe per conflicting
// entry.
void Reject(Member& member, const Message& message) {
  const EntryId wanted{.index = message.index, .term = message.log_term};
  const Index start = std::min(wanted.index, member.log.Last().index);
  const EntryId hint = member.log.FindCandidateMatch(start, wanted.term);
  if (Note* note = member.AddNote(NoteKind::kAppendRejected)) {
    note->peer = message.from;
    note->theirs = wanted;
    note->other_term = member.log.TermAt(wanted.index).value_or(Term());
  }
  member.Post(MessageType::kAppendResponse, message.from, [&](Message& response) {
    response.reject = true;
    response.index = wanted.index;
    response.reject_hint = hint.index;
    response.log_term = hint.term;
    Sign(member, response);
  });
}

// Notes how the append changed the log.
void NoteReplacement(Member& member, const AppendResult& result, Term new_term, Index durable,
                     Index handed) {
  if (!result.replaced.has_value()) return;
  const Index from = result.replaced->index;
  if (Note* note = member.AddNote(NoteKind::kConflictFound)) {
    note->index = from;
    note->other_term = result.replaced->term;
    note->theirs = {.index = from, .term = new_term};
    note->durable = durable;
    note->handed = handed;
  }
  const bool all = from <= durable + 1;
  Note* note = member.AddNote(all ? NoteKind::kUnstableReplaced : NoteKind::kUnstableTruncated);
  if (note != nullptr) note->index = from;
}

// Returns true if the snapshot replaced the log. A snapshot whose membership lacks this member is
// accepted, too: it was taken before the change that added this member, which follows in the log.
// Refusing it could block forever, if the group needs this member to commit.
bool Restore(Member& member, const SnapshotRef& snapshot) {
  const EntryId last = snapshot->last.id;
  if (last.index <= member.log.CommitIndex()) return false;
  if (member.log.Holds(last)) {
    // The log already contains everything in the snapshot, which also proves that it is committed.
    if (Note* note = member.AddNote(NoteKind::kSnapshotFastForward)) note->theirs = last;
    member.log.CommitTo(last.index);
    return false;
  }
  if (Note* note = member.AddNote(NoteKind::kSnapshotRestoring)) {
    note->theirs = last;
    note->count = note->last.index - note->durable;
  }
  member.log.Restore(snapshot);
  if (Note* note = member.AddNote(NoteKind::kSnapshotRestored)) note->theirs = last;
  return true;
}

}  // namespace

void ReceiveAppend(Member& member, const Message& message) {
  Log& log = member.log;
  if (message.match > log.Last().index) member.BecomeAmnesiac(message.from, message.match);
  if (message.index < log.CommitIndex()) {
    // An outdated message, or one that begins below the local snapshot. Report the current
    // position.
    Acknowledge(member, message.from, log.CommitIndex());
    return;
  }
  const EntryId prev{.index = message.index, .term = message.log_term};
  const Index durable = log.DurableIndex();
  const Index handed = log.HandedIndex();
  const AppendResult result = log.TryAppend(prev, message.entries, member.config.planted_bug);
  if (!result.accepted) {
    Reject(member, message);
    return;
  }
  if (result.replaced.has_value()) {
    const Term new_term = *log.TermAt(result.replaced->index);
    NoteReplacement(member, result, new_term, durable, handed);
  }
  // Entries after the batch may differ from the leader's log, so they are not known to be
  // committed.
  const Index known =
      member.Planted<PlantedBug::kCommitBeyondMatch>() ? log.Last().index : result.last;
  log.CommitTo(std::min(message.commit, known));
  Acknowledge(member, message.from, result.last);
}

void ReceiveHeartbeat(Member& member, const Message& message) {
  if (message.commit > member.log.Last().index) {
    member.BecomeAmnesiac(message.from, message.commit);
  } else {
    member.log.CommitTo(message.commit);
  }
  member.Post(MessageType::kHeartbeatResponse, message.from, [&](Message& response) {
    response.context = message.context;
    response.amnesiac = member.MustNotVote();
  });
}

void ReceiveSnapshot(Member& member, const Message& message) {
  const bool restored = Restore(member, message.snapshot);
  const EntryId last = message.snapshot->last.id;
  if (Note* note =
          member.AddNote(restored ? NoteKind::kSnapshotTaken : NoteKind::kSnapshotIgnored)) {
    note->theirs = last;
  }
  Acknowledge(member, message.from, restored ? member.log.Last().index : member.log.CommitIndex());
}

}  // namespace warren::raft
