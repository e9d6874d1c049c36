// Commands: the operations on a queue. Each command is the payload of one log entry; see
// queue/command_codec.h for the encoding.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "queue/balance.h"
#include "queue/config.h"
#include "queue/types.h"

namespace warren::queue {

// Identifies a command of a session. Commands are numbered without gaps, so that a command that is
// sent again after a change of leader is recognised:
//   number == last + 1   the command is applied
//   number <= last       it was applied before; a publish result is repeated (see `answered`)
//   number >  last + 1   it is refused with SessionEventKind::kGap, which gives the expected number
// A command of an unknown session is refused with kUnknown, one with an older epoch with kFenced.
struct Stamp {
  SessionId session;
  SessionEpoch epoch;
  SessionNumber number;
  // The session has received the results of all publishes up to this number.
  SessionNumber answered;
  friend bool operator==(const Stamp&, const Stamp&) = default;
};

// ---- Publishing -------------------------------------------------------------------------------

// Identifies a message of a producer application, for exactly-once publishing across restarts of
// the application.
struct ProducerStamp {
  base::Bytes producer;   // At most kProducerIdBytesMax.
  uint64_t epoch = 0;     // Increases when the producer restarts.
  uint64_t sequence = 0;  // Increases; has gaps if other messages went to other queues.
  uint64_t floor = 0;     // All lower sequences were confirmed; 0 if not set.
  friend bool operator==(const ProducerStamp&, const ProducerStamp&) = default;
};
inline constexpr size_t kProducerIdBytesMax = 255;
inline constexpr size_t kDeduplicationIdBytesMax = 255;

// The properties of a published message that the machine needs. The machine does not read the
// header and body. They are in the log entry, in the slot whose number is the message's index in
// the batch.
struct NewMessage {
  std::optional<Priority> priority;
  std::optional<Span> ttl;
  Span delay = 0;     // Header x-delay: time until the message becomes available.
  uint32_t size = 0;  // Size of the body in bytes, used for limits and counts.
  bool persistent = false;
  // It has died in a queue. Only the balance tells. Requires: no delay, no `death`, and protocol
  // version 11.
  bool is_dead_letter = false;
  // If set, this is a dead letter of this queue that the host cannot publish yet. The queue keeps
  // it until it is confirmed, whatever its strategy and limits are. Requires: no delay, and
  // protocol version 10.
  std::optional<DeathReason> death = std::nullopt;
  std::optional<ProducerStamp> producer;
  base::Bytes deduplication_id;  // Empty if not set.
  friend bool operator==(const NewMessage&, const NewMessage&) = default;
};
struct Publish {
  Stamp stamp;
  std::vector<NewMessage> messages;  // 1 to kSlotsMax messages.
  friend bool operator==(const Publish&, const Publish&) = default;
};

// ---- Sessions and consumers -------------------------------------------------------------------

// The messages of a consumer that its session still holds.
struct HeldKeys {
  ConsumerNumber consumer;
  std::vector<KeyRange> keys;  // Ascending, with gaps between the ranges.
  friend bool operator==(const HeldKeys&, const HeldKeys&) = default;
};
// Opens a session, or resumes it with a later epoch. On resumption, leases that the session still
// holds stay unchanged, and messages that it has lost are delivered again. Refused with kFenced if
// the epoch is not later than the current one.
struct AttachSession {
  SessionId session;
  SessionEpoch epoch;
  std::vector<HeldKeys> held;  // Ascending by consumer.
  friend bool operator==(const AttachSession&, const AttachSession&) = default;
};
// Closes the session because the client asked for it or its connection failed. Its leased messages
// are returned as failed deliveries.
struct DetachSession {
  SessionId session;
  SessionEpoch epoch;
  friend bool operator==(const DetachSession&, const DetachSession&) = default;
};
// The session's node does not respond. The session gets no deliveries, and after
// consumer_disconnected_timeout it ends and its leases are returned, unless TrustSession comes
// first.
struct SuspectSession {
  SessionId session;
  friend bool operator==(const SuspectSession&, const SuspectSession&) = default;
};
// The session's node responds again.
struct TrustSession {
  SessionId session;
  friend bool operator==(const TrustSession&, const TrustSession&) = default;
};

using LinkId = base::Identity<struct LinkIdTag>;
using ConnectionNumber = base::Identity<struct ConnectionNumberTag>;
// Marks a consumer of a shovel or federation link. Its returns never count as failed deliveries,
// and it replaces the consumers that the same link has on another connection.
struct LinkClaim {
  LinkId id;                    // The same on all connections.
  ConnectionNumber connection;  // Unique within the session.
  friend bool operator==(const LinkClaim&, const LinkClaim&) = default;
};
struct AttachConsumer {
  Stamp stamp;
  ConsumerNumber consumer;   // Must not be 0 or in use.
  int32_t priority = 0;      // Consumers with a higher priority are served first.
  bool exclusive = false;    // Refused if the queue has other consumers; excludes further ones.
  bool auto_settle = false;  // Deliveries are acknowledged automatically (no-ack).
  // Maximum number of unacknowledged messages; 0: limited by GrantCredit instead.
  uint32_t prefetch = 0;
  std::optional<Span> timeout;  // Overrides consumer_timeout of the queue; 0 disables the timeout.
  std::optional<LinkClaim> link = std::nullopt;
  friend bool operator==(const AttachConsumer&, const AttachConsumer&) = default;
};
// Stops deliveries to the consumer. It can still settle the messages that it holds.
struct CancelConsumer {
  Stamp stamp;
  ConsumerNumber consumer;
  bool returns_leases = false;  // Returns these messages instead. Requires protocol version 9.
  // The node has disconnected the client, which will probably return. The machine ignores this; the
  // leader keeps an auto-delete queue. Requires protocol version 9.
  bool is_interrupted = false;
  friend bool operator==(const CancelConsumer&, const CancelConsumer&) = default;
};
// Maximum number of bytes that a consumer with credit gets per GrantCredit; the last message may
// exceed it. Further messages are sent only after the next GrantCredit, which may grant 0 messages.
// This keeps unexpectedly large messages from flooding a slow consumer.
inline constexpr uint32_t kBytesPerGrantMax = uint32_t{2} << 20;
// Adds credit to a consumer without prefetch. With `drain`, credit that cannot be used immediately
// is removed.
struct GrantCredit {
  Stamp stamp;
  ConsumerNumber consumer;
  uint32_t credit = 0;  // Number of messages, added to the remaining credit.
  bool drain = false;
  friend bool operator==(const GrantCredit&, const GrantCredit&) = default;
};

// ---- Deliveries -------------------------------------------------------------------------------

// Takes one message for the session itself (ConsumerNumber 0).
struct Get {
  Stamp stamp;
  bool auto_settle = false;
  // Works despite an exclusive or single active consumer. Requires protocol version 9.
  bool ignores_consumers = false;
  friend bool operator==(const Get&, const Get&) = default;
};

enum class Verdict : uint8_t {
  kSettle,       // Acknowledged.
  kReturn,       // Redeliver; increments `acquired`. For recovered and released messages.
  kFail,         // Redeliver; increments `acquired` and `failed`.
  kDeadLetter,   // Do not redeliver: rejected, or nacked without requeue.
  kUndelivered,  // Redeliver without counting, because no client has received the message.
  // Like kReturn and kFail, followed in the same step by a GrantCredit for as many messages.
  // Programs before protocol version 9 cannot decode them.
  kReturnWithCredit,
  kFailWithCredit,
  // Like kFailWithCredit, but only messages that become ready bring credit. For a consumer that
  // ends: it must not get a new message in place of a dead one.
  kFailAtEnd,
  // Like kSettle, for a message whose client does not acknowledge. Requires protocol version 11.
  kSent,
  // Like kSettle, for a message whose content is lost. With `auto_settle`, the consumer need not
  // hold it: the balance is corrected. Requires protocol version 15.
  kDamaged,
};
// The outcome of messages that a consumer holds. Keys that it does not hold are ignored: it may
// have lost them in the meantime.
struct Settlement {
  ConsumerNumber consumer;
  Verdict verdict = Verdict::kSettle;
  KeyRange keys;
  // kReturn, kFail: earliest time of the redelivery, overrides delayed retry; 0 if not set.
  Time not_before;
  // Are added to each message before the verdict takes effect; see queue/annotations.h. At most
  // kAnnotationBytesMax. Ignored before Machine::kAnnotationsVersion. Requires protocol version 14.
  base::Bytes annotations = {};
  friend bool operator==(const Settlement&, const Settlement&) = default;
};
struct Settle {
  Stamp stamp;
  std::vector<Settlement> settlements;  // Applied in this order.
  friend bool operator==(const Settle&, const Settle&) = default;
};

// Results of dead letters. Sent by the leader's host, not by a session.
struct ConfirmDeadLetters {
  std::vector<KeyRange> confirmed;
  std::vector<KeyRange> refused;  // Retried with increasing delays.
  // Of the letters that were not kept, and of all letters unless the queue's configuration is
  // kAtLeastOnce. Requires protocol version 11.
  Fates fates = {};
  friend bool operator==(const ConfirmDeadLetters&, const ConfirmDeadLetters&) = default;
};
// Hands out all unconfirmed dead letters again. A new leader's host sends this, because it does not
// know which ones the previous leader had handed out.
struct ResendDeadLetters {
  friend bool operator==(const ResendDeadLetters&, const ResendDeadLetters&) = default;
};

// ---- Queue ------------------------------------------------------------------------------------

struct Configure {
  QueueConfig config;
  friend bool operator==(const Configure&, const Configure&) = default;
};
// Removes all ready messages; with `delayed`, also those that were published with a delay and are
// not available yet.
struct Purge {
  bool delayed = false;
  friend bool operator==(const Purge&, const Purge&) = default;
};
// Removes messages that were published with a delay and are not available yet.
// Machine::ListDelayed() returns their keys.
struct CancelDelayed {
  std::vector<DelayKey> keys;
  friend bool operator==(const CancelDelayed&, const CancelDelayed&) = default;
};
// Deletes the queue permanently. The conditions are those of AMQP's queue.delete.
struct Remove {
  bool if_unused = false;
  bool if_empty = false;
  // Like `if_empty`, but messages in any state count. Not in AMQP. Requires protocol version 9.
  bool if_no_messages = false;
  // Refuses as "in use" unless the queue is still expired. Requires protocol version 10.
  bool if_expired = false;
  friend bool operator==(const Remove&, const Remove&) = default;
};
// The queue was redeclared, which counts as use (QueueConfig::expires).
struct Touch {
  friend bool operator==(const Touch&, const Touch&) = default;
};
// Performs the work that has become due (Machine::NextDeadline()).
struct Tick {
  friend bool operator==(const Tick&, const Tick&) = default;
};
// Switches to this behaviour version. See Machine::kVersionMax.
struct Upgrade {
  uint32_t version = 0;
  Era era = {};  // If set, this era begins, even if the version stays. Needs Machine::kErasVersion.
  friend bool operator==(const Upgrade&, const Upgrade&) = default;
};
// No replica has the contents of these entries any more. Only changes the balance, from
// Machine::kDamageVersion on. Requires protocol version 15.
struct CountLostEntries {
  uint32_t entries = 0;
  friend bool operator==(const CountLostEntries&, const CountLostEntries&) = default;
};

using Command = std::variant<Publish, AttachSession, DetachSession, SuspectSession, TrustSession,
                             AttachConsumer, CancelConsumer, GrantCredit, Get, Settle,
                             ConfirmDeadLetters, ResendDeadLetters, Configure, Purge, CancelDelayed,
                             Remove, Touch, Tick, Upgrade, CountLostEntries>;

}  // namespace warren::queue
