// Effects: the results of a command, which the host must carry out.
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "queue/balance.h"
#include "queue/types.h"

namespace warren::queue {

// ---- Publishing -------------------------------------------------------------------------------

enum class Refusal : uint8_t {
  kNone,
  kLength,  // max_length or max_length_bytes is reached.
  // The sequence is below the window or the floor, so a duplicate cannot be detected.
  kSequenceTooOld,
  kProducerFenced,   // The epoch is older than the producer's current one.
  kProducerExpired,  // The producer was inactive for too long and must start a new epoch.
  kTooManyProducers,
  kRemoved,  // The queue was deleted.
};
struct RefusedMessage {
  uint32_t slot = 0;  // Index of the message in the batch.
  Refusal reason = Refusal::kNone;
  friend bool operator==(const RefusedMessage&, const RefusedMessage&) = default;
};
// The result of one Publish. Effects::refused[first_refused ...] contains the refused messages,
// ascending by slot. All other messages were stored, or were duplicates of stored ones.
struct PublishResult {
  SessionId session;
  SessionNumber number;
  // Detected by producer sequence or deduplication header. 0 when a result is repeated.
  uint32_t duplicates = 0;
  uint32_t first_refused = 0;
  uint32_t refused = 0;
  friend bool operator==(const PublishResult&, const PublishResult&) = default;
};

// ---- Deliveries -------------------------------------------------------------------------------

// Messages with consecutive keys, consecutive positions and equal counts.
struct DeliveredRange {
  KeyRange keys;
  // The position of the first message. See `one_per_entry` for the others.
  Position first;
  // False: the other messages are in the next slots of the same entry. True: each of them is in the
  // same slot of the next entry.
  bool one_per_entry = false;
  uint32_t acquired = 0;         // Number of earlier deliveries.
  uint32_t failed = 0;           // Number of failed deliveries: header x-delivery-count.
  base::Bytes annotations = {};  // If it has some, the range is one message.
  friend bool operator==(const DeliveredRange&, const DeliveredRange&) = default;
};
// Send the messages Effects::delivered[first_range ...] to this consumer, in this order.
struct Delivery {
  ConsumerId consumer;
  uint32_t first_range = 0;
  uint32_t ranges = 0;
  bool again = false;  // The messages were sent before and lost in transit: see AttachSession.
  friend bool operator==(const Delivery&, const Delivery&) = default;
};
// The result of a Get. If `found`, a Delivery to ConsumerNumber 0 contains the message.
struct GetResult {
  SessionId session;
  SessionNumber number;
  bool found = false;
  uint64_t ready_left = 0;
  friend bool operator==(const GetResult&, const GetResult&) = default;
};

// ---- Sessions and consumers -------------------------------------------------------------------

enum class SessionEventKind : uint8_t {
  // `number`: the last applied command; the session continues with the next number.
  kAttached,
  kDetached,
  kTimedOut,  // The session's node was suspected for too long; its leases were returned.
  kUnknown,   // The session does not exist; the client's node must attach it first.
  kFenced,    // The command's epoch is outdated; `epoch` is the current one.
  kGap,       // A command is missing; `number` is the expected one.
};
struct SessionEvent {
  SessionEventKind kind = SessionEventKind::kAttached;
  SessionId session;
  SessionEpoch epoch;
  SessionNumber number;
  friend bool operator==(const SessionEvent&, const SessionEvent&) = default;
};

enum class ConsumerEventKind : uint8_t {
  kAttached,
  // An exclusive consumer exists, or an exclusive consumer was requested while others exist.
  kRefusedExclusive,
  kRefusedInUse,  // The session already has a consumer with this number.
  kCancelled,     // Cancelled on request, or because its session ended.
  // It held a message for too long, or a consumer of the same link replaced it. It was cancelled,
  // and its messages were returned.
  kTimedOut,
  kActive,    // It became the single active consumer.
  kInactive,  // It is no longer the single active consumer.
  kDrained,   // Its remaining credit was removed.
};
struct ConsumerEvent {
  ConsumerEventKind kind = ConsumerEventKind::kAttached;
  ConsumerId consumer;
  bool of_link = false;  // For kCancelled and kTimedOut: the consumer had a LinkClaim.
  bool IsEnd() const {
    return kind == ConsumerEventKind::kCancelled || kind == ConsumerEventKind::kTimedOut;
  }
  friend bool operator==(const ConsumerEvent&, const ConsumerEvent&) = default;
};
// Reported when a session is attached again: messages that the session holds but that are no longer
// leased to it. They were settled or delivered to other consumers.
struct LostLeases {
  ConsumerId consumer;
  KeyRange keys;
  friend bool operator==(const LostLeases&, const LostLeases&) = default;
};

// ---- Dead letters, queue ----------------------------------------------------------------------

// Publish this message to the dead-letter exchange. The host maintains the x-death header and
// detects cycles: see queue/deaths.h.
struct DeadLetter {
  OrderKey key;  // 0 if the message was refused and never in the queue (kRejectPublishDlx).
  Position position;
  DeathReason reason = DeathReason::kRejected;
  uint32_t acquired = 0;
  uint32_t failed = 0;
  // The host must report the result with ConfirmDeadLetters. If false, the message is already
  // removed from the queue.
  bool confirm = false;
  base::Bytes annotations = {};
  friend bool operator==(const DeadLetter&, const DeadLetter&) = default;
};

// A message that has died without a dead-letter exchange, or that was refused.
struct Discard {
  Position position;
  Departure why = Departure::kRejected;
  friend bool operator==(const Discard&, const Discard&) = default;
};

// Numbers of messages that were settled, dead-lettered, dropped or refused, by reason. For metrics.
struct RemovalCounts {
  uint64_t settled = 0;
  uint64_t expired = 0;
  uint64_t max_length = 0;  // Dropped or refused because of a limit.
  uint64_t delivery_limit = 0;
  uint64_t rejected = 0;
  uint64_t purged = 0;
  uint64_t dead_letters_confirmed = 0;
  friend bool operator==(const RemovalCounts&, const RemovalCounts&) = default;
};

enum class RemoveResult : uint8_t { kNotAsked, kRemoved, kInUse, kNotEmpty };

// Filled by Machine::Apply(), which clears it first. Reuse one object to avoid allocations.
struct Effects {
  std::vector<PublishResult> published;
  std::vector<RefusedMessage> refused;
  std::vector<SessionEvent> sessions;
  std::vector<ConsumerEvent> consumers;
  std::vector<LostLeases> lost;
  std::vector<Delivery> deliveries;
  std::vector<DeliveredRange> delivered;
  std::vector<GetResult> gets;
  std::vector<DeadLetter> dead_letters;
  std::vector<Discard> discarded;
  RemovalCounts departures;
  uint64_t cancelled_delayed = 0;
  uint64_t not_annotated = 0;  // Messages whose new annotations were beyond a limit.
  RemoveResult remove = RemoveResult::kNotAsked;
  uint64_t deleted = 0;  // With kRemoved: the messages in any state.
  // The queue was unused for QueueConfig::expires; the catalog may delete it.
  bool queue_expired = false;

  void Clear();
};

}  // namespace warren::queue
