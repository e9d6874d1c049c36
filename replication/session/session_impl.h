// Session::Impl. Its functions are in three files:
//   session.cc          commands, batching, sending
//   session_attach.cc   finding the leader, attaching, timeouts, ending
//   session_outcome.cc  messages of the leader
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "replication/session/leader_search.h"
#include "replication/session/open_batch.h"
#include "replication/session/pending_commands.h"
#include "replication/session/publish_window.h"
#include "replication/session/session.h"
#include "replication/session/session_consumers.h"
#include "replication/session/session_events.h"
#include "replication/session/session_timing.h"

namespace warren::replication {

class Session::Impl {
 public:
  Impl(const SessionConfig& config, SessionId id, GroupId group, std::vector<NodeId> members,
       SessionHost* host, SessionListener* listener);

  SessionId id() const { return id_; }
  GroupId group() const { return group_; }
  bool IsEnded() const { return state_ == State::kEnded; }
  NodeId leader() const { return state_ == State::kAttached ? target_ : NodeId(); }
  void SetMembers(std::vector<NodeId> members) { search_.SetMembers(std::move(members)); }
  void SetConsumerTimeout(queue::Span timeout) { consumer_timeout_ = timeout; }
  std::optional<base::MonotonicTime> searching_since() const {
    if (state_ == State::kAttached || state_ == State::kEnded) return std::nullopt;
    return attempts_.since();
  }

  // session.cc
  bool CanPublish() const;
  PublishId Publish(queue::NewMessage&& message, base::BytesChain&& content);
  void LetWait(WaitPlace place);
  bool BeginBatch();
  void EndBatch();
  void AttachConsumer(ConsumerNumber consumer, const ConsumerOptions& options);
  void CancelConsumer(ConsumerNumber consumer, CancelOptions options);
  void GrantCredit(ConsumerNumber consumer, uint32_t credit, bool drain);
  GetId Get(bool auto_settle, bool ignores_consumers);
  bool Settle(const queue::Settlement& wanted);
  void SendSettlements() { settles_.are_wanted = true; }
  void CatchUp();
  void Close();
  void GiveUp();
  void Flush();

  // session_attach.cc
  void Start();
  void OnNode(NodeId node, NodeNews news);
  void OnQueueGone();
  void Advance();
  std::optional<base::MonotonicTime> NextDeadline() const;

  // session_outcome.cc
  void OnMessage(NodeId from, SessionMessage&& message);

  void Notify() {
    events_.Notify(listener_);
    if (HasGivenUp()) listener_ = nullptr;
  }

 private:
  enum class State : uint8_t {
    kWaiting,    // Will attach at deadline_: to target_, or to any member if that is not set.
    kAttaching,  // Waits for target_ until deadline_.
    kAttached,
    kEnded,
  };
  // After GiveUp(), the session only detaches from the queue.
  enum class Ending : uint8_t { kNone, kClosing, kGivenUp };
  struct PendingGet {
    GetId id;
    SessionNumber number;
    bool auto_settle = false;
    bool ignores_consumers = false;
    std::optional<GotResult> result;  // If `found`, the message itself has not arrived yet.
    bool again = false;               // One of the redelivered messages is the answer.
  };

  // session.cc
  bool IsClosing() const { return ending_ != Ending::kNone; }
  bool HasGivenUp() const { return ending_ == Ending::kGivenUp; }
  bool TakesCommands() const { return state_ != State::kEnded && !IsClosing(); }
  queue::Stamp NextStamp() const;
  SessionNumber AddCommand(queue::Command command, UnresolvedCommand unresolved = {});
  bool BatchWaits() const;
  void SealBatch();
  void SealSettles();
  bool MayWait(const queue::Settlement& settlement);
  bool AreSettlesDue() const;
  void CompleteCatchUps();
  void Send();
  void SendOne(SessionNumber number, UnresolvedCommand& command);
  void SendDetach();
  bool IsOwed() const;  // Returns whether the leader owes an answer.

  // session_attach.cc
  void Search(State state);  // kWaiting or kAttaching.
  void AttachTo(NodeId target);
  void AttachLater(NodeId target, absl::Duration delay);
  void AttachNext();  // Tries another member after a delay.
  void AttachAgain(NodeId target);
  bool Probe();  // Returns false if the session must give up its silent leader.
  void FailUnanswered(queue::Refusal reason);
  void End(const absl::Status& why);

  // session_outcome.cc
  bool IsInvited(NodeId from, const SessionMessage& message) const;
  void OnOutcome(Outcome&& outcome);
  void OnRefused(NodeId from, const SessionRefused& refused);
  void OnFate(SessionEnd fate, bool attaching);
  void OnAttached(const AttachedSession& attached);
  bool IsAnother(const AttachedSession& attached) const;
  void LoseEvicted(const AttachedSession& attached);
  void ReconcileGets(const AttachedSession& attached);
  void ReconcileConsumers(const AttachedSession& attached);
  void Reconcile(ConsumerNumber number, const KnownConsumer* known, SessionNumber applied);
  void RepairCredit(ConsumerNumber number, const KnownConsumer& known);
  void OnApplied(SessionNumber number);
  void OnPublished(const PublishAnswer& answer);
  void OnConsumer(const ConsumerNews& news);
  void OnGot(const GotResult& got);
  void OnDelivered(DeliveredMessages&& delivered);
  void RemoveLost(ConsumerNumber consumer, std::vector<DeliveredMessage>& messages);
  void GiveBack(ConsumerNumber consumer, OrderKey key);
  void OnGotMessage(bool again, DeliveredMessage&& message);
  void PublishAgainUnderNewNumber(SessionNumber applied);

  const SessionConfig config_;
  const SessionId id_;
  const GroupId group_;
  SessionHost* const host_;
  SessionListener* listener_;  // Null after GiveUp(), when the client has been told.
  SessionEvents events_;
  LeaderSearch search_;

  // ---- The connection to the leader
  State state_ = State::kWaiting;
  NodeId target_;
  AttachAttempts attempts_;  // Used in the states kWaiting and kAttaching.
  AnswerWatch answer_;
  uint32_t damaged_ = 0;  // Consecutive refusals because of damage.
  SessionEpoch epoch_;    // The epoch of the last attempt.
  struct Attachment {
    SessionEpoch epoch;          // The last one that is known to have been attached.
    SessionNumber began_at;      // The last command that was executed when it began.
    uint64_t next_sequence = 1;  // The number of the next outcome.
  };
  Attachment attachment_;
  // The leader was busy: send nothing before this time.
  std::optional<base::MonotonicTime> hold_until_;

  // ---- Commands
  PendingCommands commands_;
  SessionNumber next_send_{1};
  bool has_sent_ = false;  // Whether any numbered command was sent, in any epoch.
  OpenBatch batch_;
  PublishWindow window_;
  bool together_ = false;  // Between BeginBatch() and EndBatch().
  struct OpenSettlements {
    std::vector<queue::Settlement> list;
    size_t annotation_bytes = 0;  // In the encoding of the list.
    // When to send them. Not set if there are none, or if they are urgent.
    std::optional<base::MonotonicTime> due;
    bool are_wanted = false;  // By SendSettlements(), in the next Flush().
  };
  OpenSettlements settles_;
  struct PendingCatchUp {
    SessionNumber last;             // The last command before the call of CatchUp().
    uint64_t lost_settlements = 0;  // SessionConsumers::lost_settlements() at that call.
  };
  std::deque<PendingCatchUp> catch_ups_;  // Ordered by command.
  GetId last_get_;
  Ending ending_ = Ending::kNone;
  bool detaching_ = false;

  SessionConsumers consumers_;
  queue::Span consumer_timeout_ = 0;
  std::deque<PendingGet> gets_;
};

}  // namespace warren::replication
