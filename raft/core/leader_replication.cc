// Sends entries, snapshots and heartbeats to the other members.
#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "raft/core/leader.h"

namespace warren::raft {
namespace {

bool WindowIsOpen(const Progress& progress) {
  return progress.state() != ProgressState::kReplicate || !progress.IsWindowFull();
}

}  // namespace

// ---- Sending ----------------------------------------------------------------------------------

void Leader::BroadcastAppend(SendMode mode) {
  for (Peer& peer : peers_) {
    if (!member_.IsSelf(peer.id)) SendAppend(peer, mode);
  }
}

// Sends now or marks the peer for the next output. Returns true if a message was sent; there may be
// more to send.
bool Leader::SendAppend(Peer& peer, SendMode mode) {
  if (member_.config.compatibility.send_in_step) return SendNow(peer, mode);
  peer.pending_append = std::max(peer.pending_append, mode);
  return false;
}

bool Leader::HasPendingAppends() const {
  const Log& log = member_.log;
  return std::any_of(peers_.begin(), peers_.end(), [&](const Peer& peer) {
    const Progress& progress = peer.progress;
    if (peer.pending_append == SendMode::kNone || progress.IsPaused()) return false;
    if (progress.loading && !log.InMemory(progress.next())) return false;
    if (progress.next() <= log.Base().index) return progress.active;  // It needs a snapshot.
    return peer.pending_append == SendMode::kEvenIfEmpty ||
           (progress.next() <= log.Last().index && WindowIsOpen(progress));
  });
}

void Leader::Flush() {
  for (Peer& peer : peers_) {
    const SendMode mode = std::exchange(peer.pending_append, SendMode::kNone);
    if (mode == SendMode::kNone) continue;
    bool sent = false;
    while (SendNow(peer, SendMode::kEntries)) sent = true;
    if (!sent && mode == SendMode::kEvenIfEmpty) SendNow(peer, SendMode::kEvenIfEmpty);
  }
}

bool Leader::SendNow(Peer& peer, SendMode mode) {
  Progress& progress = peer.progress;
  if (progress.IsPaused()) return false;
  const Log& log = member_.log;
  const Index prev = progress.next() - 1;
  if (prev < log.Base().index) return SendSnapshot(peer);

  // If the window is full, send only empty appends. They reveal whether the messages in the window
  // were lost.
  const bool with_entries = WindowIsOpen(progress) && progress.next() <= log.Last().index;
  if (!with_entries && mode != SendMode::kEvenIfEmpty) return false;
  if (with_entries && !log.InMemory(progress.next())) {
    RequestLoad(peer);
    return false;
  }
  const std::optional<Term> prev_term = log.TermAt(prev);
  WARREN_CHECK(prev_term.has_value());
  PostAppend(peer, {.index = prev, .term = *prev_term}, {}, with_entries);
  return true;
}

// Sends an append with `loaded` entries if there are any; otherwise with entries from memory if
// `with_entries`; otherwise an empty one.
void Leader::PostAppend(Peer& peer, EntryId prev, std::span<const Entry> loaded,
                        bool with_entries) {
  const Log& log = member_.log;
  size_t bytes = 0;
  size_t count = 0;
  member_.Post(MessageType::kAppend, peer.id, [&](Message& message) {
    message.index = prev.index;
    message.log_term = prev.term;
    message.commit = log.CommitIndex();
    message.match = peer.progress.match();
    if (!loaded.empty()) {
      message.entries.assign(loaded.begin(), loaded.end());
    } else if (with_entries) {
      log.ReadFrom(prev.index + 1, log.Last().index, member_.config.message_bytes_max,
                   message.entries);
    }
    count = message.entries.size();
    for (const Entry& entry : message.entries) bytes += entry.payload.size();
  });
  peer.progress.Sent(count, bytes);
  peer.progress.SentCommit(log.CommitIndex());
}

bool Leader::SendSnapshot(Peer& peer) {
  Progress& progress = peer.progress;
  if (!progress.active) {
    // A snapshot is too expensive to send to a member that may be down.
    member_.AddNote(NoteKind::kSnapshotSkippedInactive, peer.id);
    return false;
  }
  const SnapshotRef& snapshot = member_.log.LatestSnapshot();
  if (snapshot == nullptr) return false;
  if (Note* note = member_.AddNote(NoteKind::kSnapshotSent)) {
    note->peer = peer.id;
    note->theirs = snapshot->last.id;
    note->progress = progress.View();
    note->index = member_.log.Base().index + 1;
  }
  progress.BecomeSnapshot(snapshot->last.id.index);
  if (Note* note = member_.AddNote(NoteKind::kReplicationPaused)) {
    note->peer = peer.id;
    note->progress = progress.View();
  }
  member_.Post(MessageType::kSnapshot, peer.id,
               [&](Message& message) { message.snapshot = snapshot; });
  return true;
}

void Leader::RequestLoad(Peer& peer) {
  if (std::exchange(peer.progress.loading, true)) return;
  member_.loads.push_back({.peer = peer.id,
                           .first = peer.progress.next(),
                           .last = member_.log.FirstInMemory() - 1,
                           .bytes_max = member_.config.message_bytes_max});
}

void Leader::OnLoaded(const Loaded& loaded) {
  Peer* peer = peers_.Find(loaded.peer);
  if (peer == nullptr || !std::exchange(peer->progress.loading, false)) return;
  Progress& progress = peer->progress;
  if (loaded.entries.empty()) {
    // After a slow read the member may have the snapshot already, and its answer would not end the
    // wait for it.
    const bool is_obsolete = loaded.first > Index() && progress.match() >= loaded.first;
    if (is_obsolete) SendAppend(*peer, SendMode::kEntries);
    if (!is_obsolete && !progress.IsPaused()) SendSnapshot(*peer);
    return;
  }
  const Index prev = loaded.first - 1;
  const bool wanted = progress.next() == loaded.first && !progress.IsPaused() &&
                      prev >= member_.log.Base().index &&
                      loaded.entries.front().id.index == loaded.first &&
                      member_.log.Holds(loaded.entries.back().id);
  if (wanted) PostAppend(*peer, {prev, *member_.log.TermAt(prev)}, loaded.entries, true);
  SendAppend(*peer, SendMode::kEntries);
}

void Leader::BroadcastHeartbeat() {
  const uint64_t context = reads_.NewestRead();
  for (Peer& peer : peers_) {
    if (!member_.IsSelf(peer.id)) SendHeartbeat(peer, context);
  }
}

void Leader::SendHeartbeat(Peer& peer, uint64_t context) {
  // At most what the member is known to hold: its later entries may differ from this log.
  const Index commit = std::min(peer.progress.match(), member_.log.CommitIndex());
  member_.Post(MessageType::kHeartbeat, peer.id, [&](Message& message) {
    message.commit = commit;
    message.context = context;
  });
  peer.progress.SentCommit(commit);
}

// True if the member has not acknowledged all entries, or was amnesiac. A member does not announce
// that its amnesia has ended, so the leader must ask again.
bool Leader::OwesAnswer(const Peer& peer) const {
  const Progress& progress = peer.progress;
  return !member_.IsSelf(peer.id) &&
         (progress.state() == ProgressState::kProbe ||
          progress.match() < member_.log.Last().index || progress.amnesiac);
}

bool Leader::IsBehind(const Peer& peer) const {
  return OwesAnswer(peer) ||
         (!member_.IsSelf(peer.id) && peer.progress.known_commit < member_.log.CommitIndex());
}

// True if the next retry would do more than announce the commit index.
bool Leader::HasRetries() const {
  return !reads_.empty() || std::any_of(peers_.begin(), peers_.end(),
                                        [this](const Peer& peer) { return OwesAnswer(peer); });
}

// Without group heartbeats, this finds lost messages and announces the last commit: it sends a
// message to each member whose acknowledgement is missing. A paused probe is repeated without its
// entries.
void Leader::RetryPeer(Peer& peer) {
  Progress& progress = peer.progress;
  if (!reads_.empty()) SendHeartbeat(peer, reads_.NewestRead());
  if (!IsBehind(peer) || progress.state() == ProgressState::kSnapshot) return;
  const bool needs_snapshot = progress.next() <= member_.log.Base().index;
  if (needs_snapshot && progress.active) {
    progress.Resume();
    SendNow(peer, SendMode::kEvenIfEmpty);
  } else {
    SendProbe(peer);
  }
}

void Leader::ContactAll() {
  for (Peer& peer : peers_) {
    if (!member_.IsSelf(peer.id)) SendProbe(peer);
  }
}

// Sends a message that the member must answer in every state of its log. The answer says where its
// log ends, or carries a higher term, which ends this leadership.
void Leader::SendProbe(Peer& peer) {
  const Index prev = peer.progress.next() - 1;
  const bool in_log = prev >= member_.log.Base().index;
  if (in_log && peer.progress.state() != ProgressState::kSnapshot) {
    PostAppend(peer, {.index = prev, .term = *member_.log.TermAt(prev)}, {}, false);
  } else {
    SendHeartbeat(peer, reads_.NewestRead());
  }
}

// ---- Answers ----------------------------------------------------------------------------------

void Leader::OnAppendResponse(const Message& message) {
  Peer* peer = peers_.Find(message.from);
  if (peer == nullptr) {
    member_.AddNote(NoteKind::kNoProgressFor, message.from);
    return;
  }
  // No member can hold more entries than its leader. Ignore the invalid message.
  if (message.index > member_.log.Last().index) return;
  Progress& progress = peer->progress;
  // Sent before the member reported that it lost part of its log.
  if (message.incarnation < progress.incarnation) return;
  progress.active = true;
  progress.known_commit = std::max(progress.known_commit, message.commit);
  const bool is_cured = std::exchange(progress.amnesiac, message.amnesiac) && !message.amnesiac;
  if (is_cured) OnProgressed(*peer);  // Its earlier acknowledgements count now.
  if (message.reject) {
    OnRejected(*peer, message);
    return;
  }
  const bool probe_confirmed =
      progress.match() == message.index && progress.state() == ProgressState::kProbe;
  if (!progress.Advance(message.index) && !probe_confirmed) return;

  if (progress.state() == ProgressState::kReplicate) {
    progress.Acknowledge(message.index);
  } else if (progress.state() == ProgressState::kProbe) {
    progress.BecomeReplicate();
  } else if (progress.match() >= member_.log.Base().index) {
    // A snapshot has brought the member up to the start of the log; continue with appends.
    if (Note* note = member_.AddNote(NoteKind::kSnapshotRecovered)) {
      note->peer = peer->id;
      note->progress = progress.View();
    }
    progress.BecomeProbe();
    progress.BecomeReplicate();
  }
  OnProgressed(*peer);
}

// Call after `peer` has acknowledged more entries.
void Leader::OnProgressed(Peer& peer) {
  const bool self = member_.IsSelf(peer.id);
  const bool eager = member_.sends_commits_at_once;
  if (MaybeCommit()) {
    ReleaseReads();
    if (eager) BroadcastAppend(SendMode::kEvenIfEmpty);
  } else if (eager && !self && peer.progress.CanBumpCommit(member_.log.CommitIndex())) {
    SendAppend(peer, SendMode::kEvenIfEmpty);
  }
  if (self) return;
  // The window has room again, possibly for several messages.
  while (SendAppend(peer, SendMode::kEntries)) {
  }
  if (peer.id == transferee_ && peer.progress.match() == member_.log.Last().index) {
    member_.AddNote(NoteKind::kTimeoutNowSent, peer.id);
    SendTimeoutNow(peer.id);
  }
}

void Leader::OnRejected(Peer& peer, const Message& message) {
  if (Note* note = member_.AddNote(NoteKind::kAppendRejectionHeard)) {
    note->peer = peer.id;
    note->index = message.index;
    note->theirs = {.index = message.reject_hint, .term = message.log_term};
  }
  // The member holds an entry of log_term at the hint. The logs cannot match at indexes where this
  // log has a larger term, because terms never decrease along a log. So one probe per term is
  // enough.
  Index probe = message.reject_hint;
  if (message.log_term > Term()) {
    probe = member_.log.FindCandidateMatch(probe, message.log_term).index;
  }
  if (!peer.progress.StepBack(message.index, probe)) return;
  if (Note* note = member_.AddNote(NoteKind::kProgressDecreased)) {
    note->peer = peer.id;
    note->progress = peer.progress.View();
  }
  if (peer.progress.state() == ProgressState::kReplicate) peer.progress.BecomeProbe();
  SendAppend(peer, SendMode::kEvenIfEmpty);
}

void Leader::OnHeartbeatResponse(const Message& message) {
  Peer* peer = peers_.Find(message.from);
  if (peer == nullptr) return;
  Progress& progress = peer->progress;
  progress.active = true;
  const bool is_cured = std::exchange(progress.amnesiac, message.amnesiac) && !message.amnesiac;
  if (is_cured) OnProgressed(*peer);
  progress.Resume();
  if (progress.match() < member_.log.Last().index || progress.state() == ProgressState::kProbe) {
    SendAppend(*peer, SendMode::kEvenIfEmpty);
  }
  if (message.amnesiac || member_.config.read_mode != ReadMode::kQuorum) return;
  reads_.Acknowledge(message.from, message.context);
  AnswerConfirmedReads();
}

void Leader::OnTermQuery(const Message& message) {
  Peer* peer = peers_.Find(message.from);
  if (peer == nullptr || message.incarnation <= peer->progress.incarnation) return;
  peer->progress.incarnation = message.incarnation;
  peer->progress.ForgetMatch(std::min(message.index, member_.log.Last().index));
  SendAppend(*peer, SendMode::kEvenIfEmpty);
}

void Leader::OnSnapshotReport(const SnapshotReport& report) {
  Peer* peer = peers_.Find(report.peer);
  if (peer == nullptr || peer->progress.state() != ProgressState::kSnapshot) return;
  Progress& progress = peer->progress;
  if (!report.delivered) progress.DropPendingSnapshot();
  progress.BecomeProbe();
  if (Note* note = member_.AddNote(report.delivered ? NoteKind::kSnapshotSucceeded
                                                    : NoteKind::kSnapshotFailed)) {
    note->peer = peer->id;
    note->progress = progress.View();
  }
  // If delivered, the member's own response says where to continue. If it failed, the leader
  // retries later.
  progress.Pause();
}

void Leader::OnUnreachable(NodeId id) {
  Peer* peer = peers_.Find(id);
  if (peer == nullptr) return;
  // Messages in the window are probably lost. Probe to find the first missing entry.
  if (peer->progress.state() == ProgressState::kReplicate) peer->progress.BecomeProbe();
  if (Note* note = member_.AddNote(NoteKind::kPeerUnreachable)) {
    note->peer = id;
    note->progress = peer->progress.View();
  }
}

}  // namespace warren::raft
