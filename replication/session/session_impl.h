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
#include "replication/session/pending_commands.h"
#include "replication/session/session.h"
#include "replication/session/session_consumers.h"
#include "replication/session/session_events.h"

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
    return searching_since_;
  }

  // session.cc
  bool CanPublish() const;
  PublishId Publish(queue::NewMessage&& message, base::BytesChain&& content);
  void LetWait();
  bool BeginBatch();
  void EndBatch();
  void AttachConsumer(ConsumerNumber consumer, const ConsumerOptions& options);
  void CancelConsumer(ConsumerNumber consumer, CancelOptions options);
  void GrantCredit(ConsumerNumber consumer, uint32_t credit, bool drain);
  GetId Get(bool auto_settle, bool ignores_consumers);
  bool Settle(const queue::Settlement& wanted);
  void SendSettlements() { must_send_settles_ = true; }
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
    if (given_up_) listener_ = nullptr;
  }

 private:
  enum class State : uint8_t {
    kWaiting,    // Will attach at deadline_: to target_, or to any member if that is not set.
    kAttaching,  // Waits for target_ until deadline_.
    kAttached,
    kEnded,
  };
  struct PendingGet {
    GetId id;
    SessionNumber number;
    bool auto_settle = false;
    std::optional<GotResult> result;  // If `found`, the message itself has not arrived yet.
    bool again = false;               // One of the redelivered messages is the answer.
  };

  // session.cc
  bool TakesCommands() const { return state_ != State::kEnded && !closing_; }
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
  absl::Duration Delay() const;
  void FailUnanswered(queue::Refusal reason);
  void End(const absl::Status& why);

  // session_outcome.cc
  bool IsInvited(NodeId from, const SessionMessage& message) const;
  void OnOutcome(Outcome&& outcome);
  void OnRefused(NodeId from, const SessionRefused& refused);
  void OnFate(SessionEnd fate, bool attaching);
  void OnAttached(const AttachedSession& attached);
  bool IsAnother(const AttachedSession& attached) const;
  void ReconcileGets(const AttachedSession& attached);
  void ReconcileConsumers(const AttachedSession& attached);
  void Reconcile(ConsumerNumber number, const KnownConsumer* known, SessionNumber applied);
  void RepairCredit(ConsumerNumber number, const KnownConsumer& known);
  void OnApplied(SessionNumber number);
  void OnPublished(const PublishAnswer& answer);
  void OnConsumer(const ConsumerNews& news);
  void OnGot(const GotResult& got);
  void OnDelivered(DeliveredMessages&& delivered);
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
  base::MonotonicTime deadline_;
  // Used in the states kWaiting and kAttaching.
  base::MonotonicTime searching_since_;
  uint32_t attempts_ = 0;         // Attempts to attach since the session was last attached.
  uint32_t damaged_ = 0;          // Consecutive refusals because of damage.
  uint32_t attach_timeouts_ = 0;  // Attempts since the last attachment that got no answer.
  uint32_t silences_ = 0;         // Consecutive leaders that did not answer in time.
  bool is_probing_ = false;       // The leader has not answered Probe() yet.
  SessionEpoch epoch_;            // The epoch of the last attempt.
  SessionEpoch known_;            // The last epoch that is known to have been attached.
  uint64_t next_sequence_ = 1;    // The next outcome's number in this epoch.
  SessionNumber attached_at_;     // The last command that was executed when this epoch began.
  std::optional<base::MonotonicTime> owed_until_;  // Deadline for the leader's next answer.
  // The leader was busy: send nothing before this time.
  std::optional<base::MonotonicTime> hold_until_;

  // ---- Commands
  PendingCommands commands_;
  SessionNumber next_send_{1};
  bool has_sent_ = false;  // Whether any numbered command was sent, in any epoch.
  queue::Command batch_ = queue::Publish();
  std::vector<base::BytesChain> contents_;  // The contents of batch_.
  size_t batch_bytes_ = 0;
  size_t patient_messages_ = 0;  // The messages in batch_ for which LetWait() was called.
  std::optional<base::MonotonicTime> batch_due_;  // Set if there are any.
  bool together_ = false;                         // Between BeginBatch() and EndBatch().
  std::vector<queue::Settlement> settles_;
  // When to send settles_. Not set if there are none, or if they are urgent.
  std::optional<base::MonotonicTime> settle_by_;
  bool must_send_settles_ = false;  // In the next Flush().
  struct PendingCatchUp {
    SessionNumber last;             // The last command before the call of CatchUp().
    uint64_t lost_settlements = 0;  // SessionConsumers::lost_settlements() at that call.
  };
  std::deque<PendingCatchUp> catch_ups_;  // Ordered by command.
  PublishId last_publish_;
  GetId last_get_;
  size_t unresolved_bytes_ = 0;
  uint32_t unresolved_messages_ = 0;
  bool must_report_room_ = false;  // Publish() has refused a message, so OnRoom() must be called.
  bool closing_ = false;
  bool given_up_ = false;  // After GiveUp(): only detaches from the queue. closing_ is set too.
  bool detaching_ = false;

  SessionConsumers consumers_;
  queue::Span consumer_timeout_ = 0;
  std::deque<PendingGet> gets_;
};

}  // namespace warren::replication
