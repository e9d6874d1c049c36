// Member: the state of a group's member that all roles share.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "raft/config.h"
#include "raft/core/amnesia.h"
#include "raft/core/apply_window.h"
#include "raft/core/log.h"
#include "raft/membership.h"
#include "raft/message.h"
#include "raft/note.h"
#include "raft/output.h"
#include "raft/recovered.h"

namespace warren::raft {

// Counts ticks towards the next election (followers, candidates) or quorum check (leaders).
struct ElectionClock {
  uint32_t elapsed = 0;
  // Chosen at random by Member::ResetElectionClock().
  uint32_t timeout = 0;
};

// Term, vote, log, membership and pending output. State that belongs to one role is in leader.h and
// roles.h; Core switches between roles.
//
// Private to raft/. The fields are public because every role reads nearly all of them. Fields that
// must change together are changed by a function.
class Member {
 public:
  Member(const Config& config_in, Log log_in, Recovered& recovered);

  // Enters `new_term`, with no vote given yet. Requires: new_term > term.
  void EnterTerm(Term new_term);
  // Restarts the election clock with a new random timeout.
  void ResetElectionClock();

  bool IsSelf(NodeId node) const { return node == config.id; }
  template <PlantedBug kBug>
  bool Planted() const {
    return base::IsPlanted<kBug>(config.planted_bug);
  }
  bool IsVoter() const { return membership.IsVoter(config.id); }
  // True if this member may campaign: it is a voter, is not installing a snapshot, and is not
  // amnesiac.
  bool IsPromotable() const { return IsVoter() && !log.HasPendingSnapshot() && !MustNotVote(); }
  // True if this member may have forgotten votes that it gave.
  bool MustNotVote() const { return amnesia.has_value() && !Planted<PlantedBug::kAmnesiacVotes>(); }
  // Called when the leader reports that this member has acknowledged entries up to `believed`, and
  // some of them are missing: its disk has lost them.
  void BecomeAmnesiac(NodeId leader, Index believed);
  bool HasUnappliedConfigChange() const;

  // Adds a message to the output. Sets sender, receiver and term; `fill(message)` sets the
  // remaining fields and may override the term. The type decides whether the message waits for the
  // disk (WaitsForStore).
  template <typename Fill>
  void Post(MessageType type, NodeId to, Fill&& fill) {
    Message& message = Prepare(type, to);
    fill(message);
    if (config.trace) TraceSent(message);
    if (MergesIntoPrevious(message)) send_after_store.DropLast();
  }
  void Post(MessageType type, NodeId to) {
    Post(type, to, [](Message&) {});
  }

  // Returns nullptr if notes are disabled.
  Note* AddNote(NoteKind kind);
  void AddNote(NoteKind kind, NodeId peer);
  void TraceState(TraceName name);
  void TraceReceived(const Message& message);
  // Makes `next` the current membership.
  void SetMembership(const Membership& next);
  TraceEvent MakeTrace(TraceName name) const;

  const Config config;
  const Incarnation incarnation;
  Term term;
  NodeId vote;
  Role role = Role::kFollower;  // A copy for notes and traces; Core::role_ is authoritative.
  Membership membership;  // As of apply.applied(), plus the configuration change being applied.
  Log log;
  ApplyWindow apply;
  std::optional<Amnesia> amnesia;
  bool sends_commits_at_once;  // While this member leads: see Core::SendCommitsAtOnce().
  ElectionClock clock;
  base::Rng rng;

  ReusedList<Message> send_now;
  ReusedList<Message> send_after_store;
  std::vector<ReadReady> reads;
  std::vector<LoadRequest> loads;
  std::vector<Note> notes;
  std::vector<TraceEvent> trace;

 private:
  Message& Prepare(MessageType type, NodeId to);
  bool MergesIntoPrevious(const Message& message);
  void TraceSent(const Message& message);
};

// The type of the response to a kVote or kPreVote.
MessageType VoteResponseTo(MessageType request);

// True if a message of this type must not leave before all earlier decisions of this member are
// durable. This holds for votes and acknowledgements, which the member must not forget.
bool WaitsForStore(MessageType type);

}  // namespace warren::raft
