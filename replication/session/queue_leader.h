// QueueLeader: the leader's side of a queue.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/back_off.h"
#include "base/containers/ring.h"
#include "queue/machine/machine.h"
#include "replication/protocol/message.h"
#include "replication/protocol/state_machine.h"
#include "replication/session/content_reader.h"
#include "replication/session/dead_letter_line.h"
#include "replication/session/leader_sessions.h"
#include "replication/session/queue_events.h"
#include "replication/session/queue_replica.h"

namespace warren::replication {

// Exists from StartLeading() to StopLeading(). Accepts commands of sessions, proposes them, and
// sends the results:
//
//   SessionCommand ─▶ in order? undamaged? ───┐
//   Request ──────────────────────────────────┼─▶ [ batch ] ─ Flush ─▶ Propose
//   Suspect, Detach, Tick, .. (housekeeping) ─┘                           │
//                                                                     committed
//   Outcome ◀─ line ◀─ effects ◀───────────── OnApplied ◀────── Machine ◀─┘
//
// The leader knows the next command number of each attached session. It refuses commands that
// arrive out of order before they reach the log, so lost messages cause no log entries. Only the
// machine decides which commands are executed.
//
// A new leader does not know the attachments and requests of its predecessor: sessions attach
// again, and callers repeat their requests. The new leader checks the machine's state once: for
// sessions of nodes that are suspected or have restarted, for sessions that do not attach again,
// and for dead letters without an answer.
//
// Thread safety: owned by the group's shard.
class QueueLeader {
 public:
  QueueLeader(const QueueReplicaConfig& config, GroupHandle* group, QueueEventSinks sinks,
              const queue::Machine* machine);
  QueueLeader(const QueueLeader&) = delete;
  QueueLeader& operator=(const QueueLeader&) = delete;

  void OnCommand(NodeId from, SessionCommand&& command);
  void OnRequest(NodeId from, Request&& request);
  void OnRead(uint64_t tag, const absl::StatusOr<std::vector<raft::Entry>>& entries);
  void OnNode(NodeId node, NodeNews news, Incarnation incarnation);
  void ConfirmDeadLetters(queue::ConfirmDeadLetters answers);
  // Call on a new leader if the last consumer that has ended was not that of a link.
  void ResumeWaitForConsumers();

  // Call when the machine has applied `entry`. `command` is a Tick if the entry could not be
  // decoded.
  void OnApplied(const raft::Entry& entry, const queue::Command& command,
                 const queue::Effects& effects);

  std::optional<raft::LogTime> NextDeadline() const;
  void OnDeadline();
  void Flush();
  // Tells all sessions that this member no longer leads, and drops waiting dead letters.
  void Stop(NodeId leader);

  // Adds the entries that are needed for pending deliveries, dead letters and peeks. With automatic
  // acknowledgement, a message leaves the queue before its content is read. Its entry then exists
  // only because of this claim.
  void AddClaims(base::IntervalSet* claims) const;
  bool HasClaims() const;
  // Without those that the machine keeps, and counts itself.
  size_t pending_letters() const { return dead_letters_.unkept(); }

  // Returns the answer to a request whose command had these effects.
  static Reply ResultOf(const queue::Command& command, const queue::Effects& effects);

  const absl::Status& read_fault() const { return reader_.fault(); }

 private:
  // The sender of a request.
  struct Asker {
    NodeId node;
    ShardNo shard = 0;
    RequestId id;
  };
  struct SessionPart {
    SessionId session;
    SessionEpoch epoch;
    SessionNumber number;
    bool again = false;
    bool is_publish = false;
  };
  struct TickPart {};
  using Origin = std::variant<std::monostate, SessionPart, Asker, TickPart>;
  struct Proposal {
    SealedPayload payload;
    Origin origin;
  };
  struct UnderWay {
    raft::EntryId id;
    Origin origin;
  };
  struct Vacancy {  // The queue has lost its last consumer, which may return.
    raft::LogTime check_at;
    raft::LogTime keeps_messages_until;
    bool was_cut_off = false;  // At the last check.
  };
  struct Peek {
    Asker asker;
    queue::MessageView message;
    base::Bytes annotations;
  };
  struct PendingFates {
    raft::LogTime due;
    queue::Fates fates = {};
  };

  // queue_leader.cc: commands of sessions, proposals, time.
  void LetAttach(NodeId from, SessionCommand&& command, const queue::AttachSession& attach);
  void LetDetach(NodeId from, SessionCommand&& command);
  void LetNumbered(NodeId from, SessionCommand&& command, const queue::Command& parsed);
  void Refuse(NodeId to, const SessionCommand& command, SessionRefusal why, SessionNumber number);
  void NotifyEnd(NodeId to, ShardNo shard, SessionId session, SessionEpoch epoch, SessionEnd fate);
  void UpgradeFirst(uint32_t version_min = 0);
  void ProposeBatch();
  void OnProposed(raft::EntryId first, size_t from, size_t to);
  void OnRefused(raft::Outcome why, size_t from);
  void Housekeep(const queue::Command& command, Origin origin = {});
  void RetryAfter(absl::Duration delay);
  raft::LogTime FromNow(absl::Duration delay) const;
  FailoverRules Rules() const;

  // queue_leader_effects.cc: effects of applied commands.
  void NotifySession(const queue::SessionEvent& event, const queue::Command& command);
  void NotifyAttached(const queue::SessionEvent& event, const queue::Effects& effects);
  void NotifyConsumer(const queue::ConsumerEvent& event);
  void NotifyCommand(const queue::Stamp& stamp, const queue::Effects& effects);
  void SendDeliveries(const queue::Effects& effects);
  void PassOnDeadLetters(const queue::Effects& effects);
  void ReportUse(const queue::Command& command, const queue::Effects& effects);
  absl::Duration ConsumerWait() const;
  void WaitForConsumers(int periods);
  void ReportIfAbandoned();
  void Settle(raft::EntryId id, const queue::Command& command, const queue::Effects& effects);
  void PumpDeadLetters();
  void RequestDeadLetters(size_t letters_max);

  // queue_leader_balance.cc: discarded messages.
  void ReportDiscards(const queue::Command& command, const queue::Effects& effects);
  bool ShowDiscard(const queue::Discard& discard);
  void PumpDiscards();
  void CollectFates(const queue::Fates& fates);
  void ProposeFates();

  // queue_leader_requests.cc: requests.
  void Answer(const Asker& asker, Reply reply);
  void PumpPeeks();

  // queue_leader_nodes.cc: nodes and their sessions.
  void Suspect(NodeId node);
  bool PostponesSuspicion(NodeId node);
  void SuspectPostponed();
  bool IsActiveHolder(SessionId session) const;
  void Trust(NodeId node);
  void DetachFormer(NodeId node, Incarnation incarnation);
  void DetachIfFormer(SessionId session, SessionEpoch epoch);
  void SuspectIfLate(SessionId session);
  void SuspectUnclaimed();
  bool IsOfNode(SessionId id, NodeId node) const;
  bool IsOfSuspectedNode(SessionId id) const;
  void DetachFenced();
  bool DelaysRemoval();
  bool IsEnding() const;
  std::optional<Reply> WhyNotRemoveNow(const queue::Remove& remove);
  void DetachOvertaken(bool has_new_consumer);
  void DetachSuspectedRivals(SessionId own, const queue::AttachConsumer& attach);

  const QueueReplicaConfig config_;
  GroupHandle* const group_;
  const QueueEventSinks sinks_;
  const queue::Machine* const machine_;

  LeaderSessions sessions_;
  struct Lives {
    Incarnation current;
    Incarnation previous;  // After a wipe, it is far from the current one.
  };
  absl::btree_map<NodeId, Lives> lives_;  // Known incarnations.
  absl::btree_set<NodeId> suspected_;
  absl::btree_map<NodeId, raft::LogTime> suspect_at_;  // See PostponesSuspicion().
  absl::btree_map<NodeId, raft::LogTime> detach_at_;   // See FailoverRules::detach_after.
  ContentReader reader_;
  std::vector<Proposal> batch_;  // Proposed at the end of this pass.
  // Proposed requests that expect an answer, and the proposed Tick. Ordered by index.
  base::Ring<UnderWay> under_way_;
  bool tick_under_way_ = false;
  uint32_t upgraded_to_ = 0;  // The version of the last Upgrade that this leader has added.
  // When to repeat failed housekeeping commands and reads, and to offer dead letters again.
  std::optional<raft::LogTime> retry_at_;
  // When to suspect the sessions of the previous leader that have not attached to this one.
  std::optional<raft::LogTime> unclaimed_at_;
  std::optional<Vacancy> vacancy_;
  DeadLetterLine dead_letters_;
  base::BackOff dead_letter_retries_{config_.busy_retry, config_.dead_letter_retry_max};
  struct Removal {
    raft::Index after;  // The last entry that was pending at the first request.
    raft::LogTime asked_at;
    raft::LogTime moved_at;  // When `passed` last changed.
    // Values of DeadLetterLine::passed(): at the last request, and at which the removal proceeds.
    uint64_t passed = 0;
    std::optional<uint64_t> awaited{};
    bool is_granted = false;  // The sender treats the queue as deleted.
  };
  std::optional<Removal> removal_;
  raft::LogTime no_tick_before_;
  raft::Index proposed_;  // The last entries.
  raft::Index applied_;
  base::Ring<Peek> peeks_;
  std::vector<queue::Discard> unread_discards_;  // QueueEvents wants their contents.
  std::unique_ptr<PendingFates> fates_;          // Not proposed yet. Null if there are none.
  bool is_removed_ = false;                      // An applied entry has deleted the queue.

  // Reused to avoid allocations.
  QueueEntry entry_;
  queue::Command command_;
  std::vector<SealedPayload> payloads_;
};

}  // namespace warren::replication
