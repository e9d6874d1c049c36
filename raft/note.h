// Notes: internal events of a member, for diagnosis.
#pragma once

#include <cstdint>

#include "raft/config_change.h"
#include "raft/message.h"
#include "raft/progress.h"
#include "raft/types.h"

namespace warren::raft {

// The core does not log. It reports notes, and the host decides which ones to print. Each kind
// lists the fields that it sets, besides `term` and `last`, which always hold the member's own term
// and last entry.
enum class NoteKind : uint8_t {
  kStarted,  // Also commit, applied.
  kBecameFollower,
  kBecamePreCandidate,
  kBecameCandidate,
  kBecameLeader,
  kElectionStarted,
  kVoteRequested,           // message (kVote, kPreVote), peer.
  kVoteReceived,            // message (the response's type), peer, rejected.
  kVotesCounted,            // message, count (granted), other_count (rejected).
  kVoteCast,                // message, peer, vote (before), theirs (the candidate's last entry).
  kVoteRefused,             // The same.
  kVoteIgnoredInLease,      // The same, and count: ticks that the lease still has.
  kHigherTermSeen,          // message, peer, other_term.
  kLowerTermIgnored,        // message, peer, other_term.
  kStaleWriteIgnored,       // other_term: the term in which the finished write was begun.
  kCannotCampaign,          // Not a voter, or a snapshot is being installed.
  kCampaignWaitsForConfig,  // A committed configuration change has not been applied yet.
  kAlreadyLeader,           // Campaign on a leader.
  kProposalNoLeader,
  kProposalNotForwarded,  // peer (the leader).
  kProposalTransferring,  // peer (the target).
  kProposalTooManyBytes,  // Too many uncommitted bytes.
  kChangeIgnored,         // change, reason, index (of the pending change), applied.
  kAutoLeaveStarted,
  kAutoLeaveDeferred,
  kConfigSwitched,  // The membership now in force is Core::membership().
  // peer, theirs (the entry that the leader expected), other_term (of our entry there).
  kAppendRejected,
  kAppendRejectionHeard,  // peer, theirs (hint), index: of the append.
  kProgressDecreased,     // peer, progress.
  kConflictFound,         // index, other_term (ours), theirs.term.
  kUnstableReplaced,      // index: entries from here on were not durable and are all replaced.
  kUnstableTruncated,     // index.
  kStoredEntryGone,  // index: the entry of a finished write is already durable or no longer exists.
  kStoredEntryReplaced,      // theirs (the write's), other_term: ours at that index.
  kSnapshotSkippedInactive,  // peer: no snapshot is sent to an inactive member.
  // peer, theirs (of the snapshot), progress (before), index (first in the log), commit.
  kSnapshotSent,
  kReplicationPaused,    // peer, progress.
  kSnapshotRecovered,    // peer, progress: the member caught up without the snapshot.
  kSnapshotSucceeded,    // peer, progress.
  kSnapshotFailed,       // peer, progress.
  kSnapshotRestoring,    // theirs; commit, applied, applying, durable, handed, count.
  kSnapshotRestored,     // theirs, commit.
  kSnapshotFastForward,  // theirs, commit.
  kSnapshotTaken,        // theirs, commit: the snapshot was accepted.
  kSnapshotIgnored,      // theirs, commit.
  kPeerUnreachable,      // peer, progress.
  kQuorumLost,           // The leader steps down.
  kNoProgressFor,        // peer: it is not a member.
  kTransferStarted,      // peer.
  kTransferAlready,      // peer: a transfer to the same target is already in progress.
  kTransferAborted,      // peer: the former target.
  kTransferToSelf,
  kTransferToLearner,
  kTimeoutNowSent,        // peer: it has caught up.
  kTimeoutNowSentAtOnce,  // peer: it had already caught up when the transfer was requested.
  kTimeoutNowReceived,    // peer.
  kTimeoutNowIgnored,     // peer.
  kLeaderForgotten,       // peer.
  kForgetRefused,         // Refused because reads rely on the leader's lease.
  kReadNoLeader,
  // peer (the leader), index: our log ends before `index`, which we had acknowledged.
  kAmnesiaFound,
  kAmnesiaCured,
};

enum class ChangeRefusal : uint8_t { kNone, kPending, kMustLeaveJointFirst, kNotJoint };

struct Note {
  NoteKind kind = NoteKind::kStarted;
  MessageType message = MessageType::kAppend;
  ChangeRefusal reason = ChangeRefusal::kNone;
  bool rejected = false;
  NodeId peer;
  NodeId vote;
  Term term;
  Term other_term;
  EntryId last;
  EntryId theirs;
  Index index;
  Index commit;
  Index applied;
  Index applying;
  Index durable;
  Index handed;
  uint64_t count = 0;
  uint64_t other_count = 0;
  ProgressView progress;
  ConfigChange change;
};

}  // namespace warren::raft
