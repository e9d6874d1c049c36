// Session: the connection of a shard to a queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"

#include "base/bytes_chain.h"
#include "base/monotonic_time.h"
#include "base/ordinal.h"
#include "queue/command.h"
#include "replication/protocol/message.h"
#include "replication/session/planted_bug.h"
#include "replication/session/session_host.h"

namespace warren::replication {

struct SessionConfig {
  // Maximum number of messages in a batch. 1 .. queue::kSlotsMax
  uint32_t batch_messages_max = 256;
  size_t batch_bytes_max = 64 * 1024;  // A batch is complete when its content has this size.
  // Maximum size of a message's content. Larger messages are refused.
  size_t message_bytes_max = 16 << 20;
  // Maximum size of messages without an outcome. Beyond it Publish() refuses messages.
  size_t unresolved_bytes_max = 8 << 20;
  uint32_t unresolved_messages_max = 1 << 16;
  uint32_t settlements_max = 4096;  // Maximum number in one command. 1 .. queue::kSettlementsMax
  // How long settlements may wait for further settlements or other commands. Each command costs a
  // write on all members, and no client waits for the outcome of a settlement. With a
  // batch_interval, they leave at the next multiple of this time, in one round for the whole node.
  absl::Duration settle_delay;
  // Messages that wait at WaitPlace::kSession are sent at the next multiple of this interval on the
  // node's clock, so that all sessions of the node share one round. Zero: they do not wait.
  absl::Duration batch_interval = absl::ZeroDuration();
  // A batch with this many messages does not wait: its round costs little for each of them.
  uint32_t waiting_messages_max = 32;
  // Timeout for an answer of the leader. Doubles with each consecutive leader that does not answer,
  // at most ten times. Grows with the size of the messages without an outcome.
  absl::Duration answer_timeout = absl::Seconds(2);
  // Timeout for the answer to an attachment. Doubles with each timeout, at most ten times.
  absl::Duration attach_timeout = absl::Milliseconds(500);
  // Delay between the first attempts to attach. Doubles with each further attempt.
  absl::Duration retry_min = absl::Milliseconds(5);
  absl::Duration retry_max = absl::Seconds(1);  // Maximum of this delay.
  SessionPlantedBug planted_bug = SessionPlantedBug::kNone;
};

enum class WaitPlace : uint8_t {
  kSession,  // For further messages of this session; see SessionConfig::batch_interval.
  kLeader,   // For the entries of other groups; see HostConfig::round_interval.
};

// Identifies a published message. Consecutive numbers from 1, in the order of Publish().
using PublishId = base::Ordinal<struct PublishIdTag>;
// Identifies a Get. Consecutive numbers from 1.
using GetId = base::Ordinal<struct GetIdTag>;

struct PublishOutcome {
  enum class Kind : uint8_t {
    kConfirmed,  // The queue has permanently accepted the messages.
    // The queue has not accepted them; see `reason`. With kRemoved, it may have stored them before
    // it was deleted.
    kRefused,
    kUnknown,  // The session ended before the outcome was known.
  };
  PublishId first;  // The first message with this outcome.
  PublishId last;   // The last message with this outcome.
  Kind kind = Kind::kConfirmed;
  queue::Refusal reason = queue::Refusal::kNone;
  friend bool operator==(const PublishOutcome&, const PublishOutcome&) = default;
};

struct GetOutcome {
  enum class Kind : uint8_t {
    kFound,
    kEmpty,
    // The answer was lost in a change of leader. With auto_settle, a message may be lost too.
    kUnknown,
  };
  GetId id;
  Kind kind = Kind::kEmpty;
  DeliveredMessage message;
  uint64_t ready_left = 0;
};

// Receives the events of a session. Called at the end of calls into the session, when its state is
// consistent. The listener may use the session, but not destroy it.
class SessionListener {
 public:
  virtual ~SessionListener() = default;
  // Each message gets exactly one outcome. Outcomes of different batches may arrive in another
  // order than the messages were published.
  virtual void OnPublished(std::span<const PublishOutcome> outcomes) = 0;
  // Each message is held until it is settled or lost, unless the consumer has auto_settle.
  virtual void OnDelivered(ConsumerNumber consumer, std::span<const DeliveredMessage> messages) = 0;
  virtual void OnConsumer(ConsumerNumber consumer, queue::ConsumerEventKind kind) = 0;
  // The messages are no longer held, although they were not settled: they were or will be delivered
  // to other consumers. Settling them has no effect.
  virtual void OnLost(ConsumerNumber consumer, queue::KeyRange keys) = 0;
  virtual void OnGet(const GetOutcome& outcome) = 0;
  // CanPublish() is true again after Publish() has refused a message.
  virtual void OnRoom() = 0;
  // The result of CatchUp(), once per call. If `carried_out` is true, the queue has executed all
  // earlier commands of the session. Otherwise the session has ended, or the queue requeued
  // messages before it received their settlement.
  virtual void OnCaughtUp(bool /*carried_out*/) {}
  // The session has ended; no further event follows. Messages without an outcome were reported as
  // kUnknown, or with NOT_FOUND as kRefused and kRemoved. OK after Close(). NOT_FOUND: the queue
  // does not exist (any more). ABORTED: the queue ended the session, because this node was
  // unreachable for too long; its messages were returned. UNAVAILABLE after GiveUp().
  virtual void OnEnded(const absl::Status& why) = 0;
};

struct ConsumerOptions {  // See queue::AttachConsumer.
  int32_t priority = 0;
  bool exclusive = false;
  bool auto_settle = false;
  uint32_t prefetch = 0;
  std::optional<queue::Span> timeout = std::nullopt;
  // Requires: all nodes of the cluster support kProtocolLinkConsumers.
  std::optional<queue::LinkClaim> link = std::nullopt;
};

struct CancelOptions {  // See queue::CancelConsumer.
  bool returns_leases = false;
  bool is_interrupted = false;
};

// Sends commands to the leader of a queue, and finds the new leader after a change. Keeps each
// command until a leader has reported its execution, and repeats it to a new leader. Small commands
// are combined: messages into batches with one log entry each, settlements into one command.
//
//   Publish ─▶ [ batch ] ─┐                       ┌─▶ leader
//   Settle  ─▶ [ settles]─┼▶ [ numbered commands ]┤
//   Attach.. ─────────────┘       kept until      └◀─ outcomes ─▶ listener
//                                 executed
//
// A full batch is sent immediately. Other commands wait for Flush(), and then for the outcomes of
// pending batches. So batches grow under load, and without load there is no delay (except
// settle_delay and batch_interval).
//
// Each publish gets exactly one outcome. Commands are numbered, and the queue knows the number of
// the last one that it has executed, so a new leader can tell which commands its predecessor has
// executed. If the queue has forgotten the session, the outcome is kUnknown.
//
// Limits: Publish() refuses messages beyond unresolved_bytes_max or unresolved_messages_max. The
// caller limits other commands, for example to one Settle() per held message. Messages from other
// nodes may be late, repeated or invalid; they are ignored then. Thread safety: owned by one shard.
class Session {
 public:
  // `host` and `listener` must outlive the session. Attaches immediately. Requires: `members` is
  // not empty.
  Session(const SessionConfig& config, SessionId id, GroupId group, std::vector<NodeId> members,
          SessionHost* host, SessionListener* listener);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  // If a session is destroyed before OnEnded(), the queue considers its messages as unacked until
  // the node restarts.
  ~Session();

  SessionId id() const;
  GroupId group() const;
  bool IsEnded() const;
  // Returns the leader to which the session is attached; none while it is searching.
  NodeId leader() const;
  // Returns since when the session has been searching for a leader; nullopt if it is attached to
  // one, or has ended.
  std::optional<base::MonotonicTime> searching_since() const;

  // Call when the group's members have changed. The next search for the leader uses them; until
  // then the session stays attached, since a former member may still lead. Requires: `members` is
  // not empty.
  void SetMembers(std::vector<NodeId> members);
  // Sets the queue's current timeout for consumers without their own; 0: none. Settlements do not
  // wait for settle_delay if that is more than a hundredth of their consumer's timeout.
  void SetConsumerTimeout(queue::Span timeout);

  // ---- Commands. Ignored after Close() or the end of the session; returned ids are 0 then.

  bool CanPublish() const;
  // Returns 0 if the message is refused: because the limits are reached (wait for OnRoom()),
  // because it is too large, or because the session has ended. Moves the contents out of the
  // arguments only if it accepts them.
  PublishId Publish(queue::NewMessage&& message, base::BytesChain&& content);
  // Call after Publish() if the message may wait for further ones. A batch waits only if all of its
  // messages may.
  void LetWait(WaitPlace place);
  // Combines all messages until EndBatch() into one log entry, if they are at most
  // batch_messages_max messages and 8 MiB. Within a batch, only messages that are too large are
  // refused. Returns false if the limits for new messages are reached: wait for OnRoom().
  bool BeginBatch();
  void EndBatch();
  // Requires: `consumer` is not 0 and was not used in this session before.
  void AttachConsumer(ConsumerNumber consumer, const ConsumerOptions& options);
  void CancelConsumer(ConsumerNumber consumer, CancelOptions options = {});
  void GrantCredit(ConsumerNumber consumer, uint32_t credit, bool drain);
  GetId Get(bool auto_settle, bool ignores_consumers = false);  // See queue::Get.
  // Returns false if some of the messages are no longer held; they are ignored.
  bool Settle(const queue::Settlement& settlement);
  bool Settle(ConsumerNumber consumer, queue::Verdict verdict, queue::KeyRange keys) {
    return Settle({.consumer = consumer, .verdict = verdict, .keys = keys, .not_before = {}});
  }
  // The next Flush() sends all settlements, without waiting for settle_delay or for earlier ones.
  void SendSettlements();
  // Calls OnCaughtUp() when all earlier commands have been executed.
  void CatchUp();
  // Executes and answers all earlier commands, then ends the session: OnEnded(OK). Consumers
  // receive no further messages, and their unsettled messages are returned.
  void Close();
  // Ends the session without waiting for an unreachable leader: OnEnded(UNAVAILABLE) follows, and
  // no call after it. Commands without an answer have an unknown outcome and are not repeated. The
  // shard keeps the session until the queue has been informed of its end and has requeued its
  // unacknowledged messages, or the queue's node was removed from the cluster.
  void GiveUp();

  // ---- Events

  // Handles the leader's messages: Outcome and SessionRefused.
  void OnMessage(NodeId from, SessionMessage&& message);
  void OnNode(NodeId node, NodeNews news);
  void OnQueueGone();  // Ends the session as the deletion of its queue does.
  // Call at the end of each pass of the shard. Sends the commands that the batching rules permit.
  void Flush();
  // Call when NextDeadline() has passed.
  void Advance();
  std::optional<base::MonotonicTime> NextDeadline() const;

 private:
  class Impl;
  void Touch();

  std::unique_ptr<Impl> impl_;
  SessionHost* const host_;
  bool wants_flush_ = false;
};

}  // namespace warren::replication
