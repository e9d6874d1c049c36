// The messages between sessions and the leaders of queues.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"

#include "base/bytes.h"
#include "base/identity.h"
#include "queue/command.h"
#include "queue/effect.h"
#include "queue/inspection.h"
#include "replication/protocol/session_id.h"
#include "replication/protocol/ticket.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// ---- To the leader ----------------------------------------------------------------------------

// A command of a session, encoded as a log entry (session/queue_entry.h). The other fields repeat
// parts of the command's stamp, so that the leader can check them without decoding the payload.
struct SessionCommand {
  SessionId session;
  SessionEpoch epoch;
  SessionNumber number;  // 0: AttachSession or DetachSession, which are not numbered.
  // The command was sent before. It may have been executed; the session needs its outcome.
  bool again = false;
  // The leader may delay it for a round that its groups share. Requires: kProtocolSharedRounds.
  bool may_wait = false;
  ShardNo shard = 0;  // The sender's shard that receives the outcome.
  SealedPayload payload;
  friend bool operator==(const SessionCommand&, const SessionCommand&) = default;
};

using RequestId = base::Identity<struct RequestIdTag>;

struct GetStats {
  friend bool operator==(const GetStats&, const GetStats&) = default;
};
// Requests the message at position `place`, with its content. 0 is the message that would be
// delivered next.
struct PeekMessage {
  uint64_t place = 0;
  friend bool operator==(const PeekMessage&, const PeekMessage&) = default;
};
struct ListMessages {
  queue::ListRequest request;
  friend bool operator==(const ListMessages& a, const ListMessages& b) {
    return a.request.from == b.request.from && a.request.state == b.request.state &&
           a.request.priority == b.request.priority &&
           a.request.messages_max == b.request.messages_max;
  }
};
struct ListDelayed {
  queue::DelayKey from;
  uint32_t messages_max = 100;
  friend bool operator==(const ListDelayed&, const ListDelayed&) = default;
};
// A call to a state machine that is not a queue. That state machine and its callers define the
// format.
struct MachineCall {
  base::Bytes bytes;
  friend bool operator==(const MachineCall&, const MachineCall&) = default;
};
// Requests the members of the group. A node uses this to decide whether it may delete its replica.
// Works for groups of any kind.
struct GetMembers {
  bool voters_only = false;  // Requires kProtocolMirroredQueues.
  // The receiver answers for itself, without members: OK if it has a replica, otherwise NOT_FOUND.
  // Empty GroupMembers qualify the answer. With OK: the replica has never had a leader. With
  // NOT_FOUND: the node may have lost it; if they are `settled`, the group was deleted. Requires
  // kProtocolMirroredQueues.
  bool is_probe = false;
  friend bool operator==(const GetMembers&, const GetMembers&) = default;
};
// Requests a Ticket. Works for groups of any kind. Requires kProtocolUpgradingMachines.
struct GetTicket {
  uint32_t life_ms = 0;  // How much longer the sender waits for the answer to its request.
  uint64_t version = 0;  // See Ticket::version.
  friend bool operator==(const GetTicket&, const GetTicket&) = default;
};
// Requests the leader's encoded History as a MachineAnswer. Requires kProtocolUpgradingMachines.
struct GetHistory {
  friend bool operator==(const GetHistory&, const GetHistory&) = default;
};
// Turns a queue or stream into a copy that has its entries; see StateMachine::Succeed(). A group
// executes it only with a higher `version` than before, so a late repetition cannot turn a later
// queue into a copy. Requires kProtocolUpgradingMachines.
struct BecomeCopy {
  uint64_t version = 0;
  base::Bytes note{};  // For the new machine.
  friend bool operator==(const BecomeCopy&, const BecomeCopy&) = default;
};
// Maximum number of messages in one answer.
inline constexpr size_t kListedMax = 1000;

// The first five are written to the log; a MachineCall may cause log entries. The others read the
// leader's state. That state includes everything that was committed before the leader was elected;
// it may be slightly outdated if the leader has been replaced.
using Question =
    std::variant<queue::Configure, queue::Remove, queue::Purge, queue::Touch, queue::CancelDelayed,
                 GetStats, PeekMessage, ListMessages, ListDelayed, MachineCall, GetMembers,
                 GetTicket, GetHistory, BecomeCopy>;

// A request to a group that needs no session. Without a ticket, each copy that reaches a leader is
// executed. After UNAVAILABLE it is unknown whether it was executed.
struct Request {
  RequestId id;  // Chosen by the sender; returned in the reply.
  ShardNo shard = 0;
  Question what;
  Ticket ticket = {};  // A machine that proposes an entry for the request calls WithTicket().
  friend bool operator==(const Request&, const Request&) = default;
};

// ---- To the session ---------------------------------------------------------------------------

// The outcome of one batch: the queue has accepted all messages except these.
struct PublishAnswer {
  SessionNumber number;
  std::vector<queue::RefusedMessage> refused;  // Ordered by slot.
  uint32_t duplicates = 0;
  friend bool operator==(const PublishAnswer&, const PublishAnswer&) = default;
};

// One of the session's consumers, as the queue knows it when the session attaches.
struct KnownConsumer {
  ConsumerNumber consumer;
  bool cancelled = false;
  bool active = false;  // It is the single active consumer. False for queues without one.
  uint64_t credit = 0;  // Number of messages that may still be sent to it.
  friend bool operator==(const KnownConsumer&, const KnownConsumer&) = default;
};
struct AttachedSession {
  SessionNumber number;  // The last command that was executed.
  // Number of messages for consumer 0 that the queue redelivers after this, marked `again`.
  uint64_t got_again = 0;
  std::vector<KnownConsumer> consumers;  // Ordered by number.
  friend bool operator==(const AttachedSession&, const AttachedSession&) = default;
};

struct ConsumerNews {
  ConsumerNumber consumer;
  queue::ConsumerEventKind kind = queue::ConsumerEventKind::kAttached;
  friend bool operator==(const ConsumerNews&, const ConsumerNews&) = default;
};
struct LostKeys {
  ConsumerNumber consumer;
  queue::KeyRange keys;
  friend bool operator==(const LostKeys&, const LostKeys&) = default;
};

struct DeliveredMessage {
  // As `failed`: no replica has the content. The session removes the message, and hides it from its
  // client. Requires: kProtocolEnvelopes.
  static constexpr uint32_t kLost = UINT32_MAX;
  // The same, and the session uses queue::Verdict::kDamaged. Requires: kProtocolDamageCounts.
  static constexpr uint32_t kDamaged = kLost - 1;

  OrderKey key;
  uint32_t acquired = 0;  // See queue::DeliveredRange.
  uint32_t failed = 0;
  base::Bytes content = {};  // As published: a slice of its log entry.
  queue::Era era = {};       // None before kProtocolEras.
  friend bool operator==(const DeliveredMessage&, const DeliveredMessage&) = default;
};
struct DeliveredMessages {
  ConsumerNumber consumer;  // 0: messages that were received with Get.
  bool again = false;       // Was already delivered before the session attached again.
  std::vector<DeliveredMessage> messages;
  friend bool operator==(const DeliveredMessages&, const DeliveredMessages&) = default;
};
struct GotResult {
  SessionNumber number;
  bool found = false;
  OrderKey key;  // If `found`: the key of the message, which follows as a delivery to consumer 0.
  uint64_t ready_left = 0;
  friend bool operator==(const GotResult&, const GotResult&) = default;
};

enum class SessionEnd : uint8_t {
  kGoesOn,
  kDetached,
  kTimedOut,
  kUnknown,  // The queue does not know the session, or not in this epoch.
  kFenced,   // The session has been attached in a later epoch.
};

// The results of the session's commands, and of other commands that affect it. The session must
// process the fields in this order, and the elements of each field in turn: that is their order in
// the log. Results that do not fit into this order follow in another Outcome. Only `applied` and
// `published` may arrive earlier than the other results of the same entry.
struct Outcome {
  SessionId session;
  SessionEpoch epoch;
  // Counts the outcomes of each attachment from 1 without gaps. If the session misses one, it may
  // have missed deliveries, and attaches again. 0: the session is not attached, and only `fate` is
  // set.
  uint64_t sequence = 0;
  std::vector<AttachedSession> attached;  // At most one, in the first outcome of an epoch.
  SessionNumber applied;  // All commands up to this one have been executed. 0: unchanged.
  std::vector<PublishAnswer> published;
  std::vector<ConsumerNews> consumers;
  std::vector<LostKeys> lost;
  std::vector<GotResult> gets;
  std::vector<DeliveredMessages> deliveries;
  SessionEnd fate = SessionEnd::kGoesOn;
  friend bool operator==(const Outcome&, const Outcome&) = default;
};

enum class SessionRefusal : uint8_t {
  kNotLeader,  // `leader` is set if it is known.
  kBusy,       // No command from `number` on was accepted. Repeat them after `retry_after`.
  kGap,        // `number` is the expected one: a command was lost.
  // The leader does not know the session, or not in this epoch; or it has just been elected.
  kAttachFirst,
  kGone,     // The group was removed permanently.
  kDamaged,  // The payload is damaged, invalid or too large.
};
struct SessionRefused {
  SessionId session;
  SessionEpoch epoch;
  SessionNumber number;
  SessionRefusal why = SessionRefusal::kNotLeader;
  NodeId leader;
  absl::Duration retry_after;
  friend bool operator==(const SessionRefused&, const SessionRefused&) = default;
};

struct QueueStats {
  queue::Counts counts;
  std::vector<queue::ConsumerView> consumers;
  friend bool operator==(const QueueStats&, const QueueStats&) = default;
};
struct PeekedMessage {
  queue::MessageView message;
  base::Bytes content;
  friend bool operator==(const PeekedMessage&, const PeekedMessage&) = default;
};
struct Counted {  // The number of messages that were purged, cancelled or deleted.
  uint64_t messages = 0;
  friend bool operator==(const Counted&, const Counted&) = default;
};
struct MachineAnswer {  // The answer to a MachineCall.
  base::Bytes bytes;
  friend bool operator==(const MachineAnswer&, const MachineAnswer&) = default;
};
// An answer to a MachineCall that shares the memory of log entries. Requires kProtocolStreams.
struct MachineParts {
  std::vector<base::Bytes> parts;
  friend bool operator==(const MachineParts&, const MachineParts&) = default;
};
struct GroupMembers {
  std::vector<NodeId> nodes;  // Voters and learners, unless GetMembers::voters_only.
  // See raft::Core::MembershipIsSettled().
  bool settled = false;
  // The leader's term, and its last committed entry.
  raft::Term term;
  raft::Index commit;
  friend bool operator==(const GroupMembers&, const GroupMembers&) = default;
};
// With OUT_OF_RANGE: the group has accepted a request with this higher Ticket::version.
struct NewerVersion {
  uint64_t version = 0;
  friend bool operator==(const NewerVersion&, const NewerVersion&) = default;
};
using Answer = std::variant<std::monostate, Counted, QueueStats, PeekedMessage,
                            std::vector<queue::MessageView>, std::vector<queue::DelayedView>,
                            MachineAnswer, GroupMembers, MachineParts, Ticket, NewerVersion>;
struct Reply {
  RequestId id;
  // OK; UNAVAILABLE: not the leader, or no longer; RESOURCE_EXHAUSTED: busy; FAILED_PRECONDITION:
  // the queue is in use or not empty; NOT_FOUND: there is no message to peek at; INVALID_ARGUMENT;
  // ABORTED: the ticket is void; DEADLINE_EXCEEDED: it is unknown whether the request was executed;
  // CANCELLED, with Counted: the queue may be removed, but still publishes dead letters. The sender
  // should stop its use, and repeat the removal within a second.
  absl::StatusCode code = absl::StatusCode::kOk;
  std::string text;  // The reason for a failure, for display.
  NodeId leader;     // With UNAVAILABLE: the current leader, if known. With OK: who answered.
  Answer answer;
  friend bool operator==(const Reply&, const Reply&) = default;
};

// Encoded by protocol/message_codec.h between nodes; passed as a struct within a node.
using SessionMessage = std::variant<SessionCommand, Request, Outcome, SessionRefused, Reply>;

}  // namespace warren::replication
