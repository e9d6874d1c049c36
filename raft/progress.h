// Progress: the leader's knowledge of one member's log, and flow control for that member.
#pragma once

#include <cstdint>

#include "raft/inflight_window.h"
#include "raft/types.h"

namespace warren::raft {

enum class ProgressState : uint8_t {
  kProbe,  // The last common entry is unknown: the leader sends one append at a time to find it.
  // The last common entry is known: appends are pipelined, limited by the InflightWindow.
  kReplicate,
  kSnapshot,  // The member needs a snapshot; no appends are sent until it has arrived.
};

// A copy of a Progress for monitoring and notes.
struct ProgressView {
  ProgressState state = ProgressState::kProbe;
  Index match;
  Index next;
  Index pending_snapshot;
  bool learner = false;
  bool paused = false;
  bool active = false;
  bool window_full = false;
  bool amnesiac = false;  // See Progress::amnesiac.
  // The member has not confirmed that it knows of its promotion. If the leader failed now, the
  // others might still use the old membership.
  bool is_being_promoted = false;
  size_t inflight = 0;
};

// Replication state of one member.
//
//   - match: the largest index up to which the member is known to hold the leader's entries
//     durably.
//   - next: the index of the next entry to send. Above match + 1 while appends are in flight.
//
// Invariants: match < next; match never decreases during a term, except in ForgetMatch(); in
// kSnapshot, next == pending_snapshot + 1; the window is empty except in kReplicate.
class Progress {
 public:
  Progress() = default;
  Progress(Index match, Index next, size_t inflight_messages_max, size_t inflight_bytes_max);

  void BecomeProbe();
  void BecomeReplicate();
  void BecomeSnapshot(Index snapshot);

  // Records that an append with `entries` entries and `bytes` of payload was sent. Requires: the
  // state is not kSnapshot.
  void Sent(uint64_t entries, size_t bytes);
  void SentCommit(Index commit) { sent_commit_ = commit; }
  // True if sending `commit` would let the member commit further entries: it is higher than the
  // commit index last sent, and the member was sent entries above that one.
  bool CanBumpCommit(Index commit) const;

  // Records that the member holds all entries up to `index`. Returns false if that was already
  // known.
  bool Advance(Index index);

  // Records that the member refused the append after `rejected`. The logs may match up to `hint`.
  // Returns false if the refusal is outdated.
  bool StepBack(Index rejected, Index hint);

  // Discards all acknowledgements of a member that has reported the loss of part of its log. `last`
  // is where its log ends now.
  void ForgetMatch(Index last);

  void Acknowledge(Index index) { window_.FreeUpTo(index); }
  bool IsPaused() const;
  bool IsWindowFull() const { return window_.IsFull(); }
  void Pause() { paused_ = true; }
  void Resume() { paused_ = false; }

  ProgressState state() const { return state_; }
  Index match() const { return match_; }
  Index next() const { return next_; }
  Index pending_snapshot() const { return pending_snapshot_; }
  void DropPendingSnapshot() { pending_snapshot_ = Index(); }
  ProgressView View() const;

  // A message arrived since the last quorum check.
  bool active = false;
  bool learner = false;
  // As last reported by the member: it replicates, but does not count for quorum checks.
  bool amnesiac = false;
  Index known_commit;    // Commit index that the member has confirmed (Liveness::kNode).
  Index promoted_at;     // The commit index when this leader made it a voter (Liveness::kNode).
  bool loading = false;  // A LoadRequest for this member is pending.
  // Acknowledgements from earlier incarnations of the member are ignored. Set when the member lost
  // part of its disk during this leadership.
  Incarnation incarnation;

 private:
  void Reset(ProgressState state);

  Index match_;
  Index next_;
  Index sent_commit_;
  Index pending_snapshot_;
  ProgressState state_ = ProgressState::kProbe;
  bool paused_ = false;
  InflightWindow window_;
};

}  // namespace warren::raft
