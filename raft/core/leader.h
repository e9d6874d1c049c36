// Leader: the part of a member that exists only while it leads.
#pragma once

#include <optional>
#include <span>

#include "raft/config_change.h"
#include "raft/core/member.h"
#include "raft/core/peers.h"
#include "raft/core/read_queue.h"
#include "raft/event.h"

namespace warren::raft {

// Replication, commitment, reads, leadership transfer and membership changes. Created when the
// member wins a term and destroyed when it steps down.
//
// Invariants:
//   - Every appended entry has the member's current term.
//   - Only entries of this term are committed by counting replicas; earlier entries are committed
//     with them (Raft paper section 5.4.2: a majority with an old entry does not commit it).
//   - The log contains at most one configuration change that is not applied (pending_change_).
class Leader {
 public:
  // Appends the empty entry that opens the term. Requires: `member` has just won the term and
  // outlives this object.
  explicit Leader(Member& member);

  StepResult Propose(const raft::Propose& event);
  StepResult ProposeChange(const ConfigChange& change, LogTime clock);
  StepResult ProposeForwarded(const Message& message);

  void OnAppendResponse(const Message& message);
  void OnHeartbeatResponse(const Message& message);
  void OnTermQuery(const Message& message);
  void OnSnapshotReport(const SnapshotReport& report);
  void OnUnreachable(NodeId peer);
  void OnLoaded(const Loaded& loaded);
  // Sends every member a message that it must answer. Called when another member campaigns although
  // this leader is alive.
  void ContactAll();

  // Advances time by one tick. Returns false if the leader cannot reach a majority and must step
  // down.
  [[nodiscard]] bool Tick();
  bool WantsTick() const;
  // See Core::MembershipIsSettled().
  bool MembershipIsSettled() const;

  Outcome Transfer(NodeId to);
  void Read(NodeId from, ReadId id);

  // Call after the member's membership has changed.
  void OnMembershipChanged();
  // Call after the host has applied entries up to the member's applied index. `bytes` is their
  // payload size.
  void OnApplied(size_t bytes);

  void BroadcastAppend(SendMode mode);
  // Sends the appends that were deferred to the next output.
  void Flush();
  bool HasPendingAppends() const;

  // True if an entry of this term is committed. Only then is the leader's commit index known to
  // cover everything that earlier leaders committed.
  bool HasCommittedInTerm() const;

  NodeId transferee() const { return transferee_; }
  const Peers& peers() const { return peers_; }

 private:
  bool SendAppend(Peer& peer, SendMode mode);
  bool SendNow(Peer& peer, SendMode mode);
  bool SendSnapshot(Peer& peer);
  void RequestLoad(Peer& peer);
  void PostAppend(Peer& peer, EntryId prev, std::span<const Entry> loaded, bool with_entries);
  void SendTimeoutNow(NodeId to);
  void BroadcastHeartbeat();
  void SendHeartbeat(Peer& peer, uint64_t context);
  bool OwesAnswer(const Peer& peer) const;
  bool IsBehind(const Peer& peer) const;
  bool HasRetries() const;
  void RetryPeer(Peer& peer);
  void SendProbe(Peer& peer);

  Outcome Admit(std::span<const base::Bytes> payloads) const;
  void NoteRefusal(Outcome outcome);
  ChangeRefusal CheckChange(const ConfigChange& change) const;
  EntryId AppendOwn(Entry entry);  // Assigns the id; takes the time from `entry`.
  void FinishAppending();
  bool MaybeCommit();
  void OnProgressed(Peer& peer);
  void OnRejected(Peer& peer, const Message& message);
  void StartRead(NodeId from, ReadId id);
  void AnswerConfirmedReads();
  void AnswerRead(const ReadQueue::Read& read);
  void ReleaseReads();

  Member& member_;
  Peers peers_;
  NodeId transferee_;
  Index pending_change_;    // At or above the index of the newest configuration change in the log.
  size_t uncommitted_ = 0;  // Payload bytes proposed in this term and not applied yet.
  uint32_t since_heartbeat_ = 0;
  ReadQueue reads_;
  std::vector<ReadQueue::Read> early_reads_;  // Arrived before an entry of this term was committed.
  std::vector<ReadQueue::Read> confirmed_;    // Scratch buffer.
};

}  // namespace warren::raft
