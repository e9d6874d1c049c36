// The ids and basic types of queues. Every id that crosses a function boundary has its own type.
#pragma once

#include <cstdint>
#include <optional>

#include "base/identity.h"
#include "base/ordinal.h"

namespace warren::queue {

// The position of a message in its queue, starting at 1 without gaps. The machine assigns keys in
// the order in which messages become available. A message keeps its key until it is removed, even
// if it is redelivered.
using OrderKey = base::Ordinal<struct OrderKeyTag>;

// The random id of the leader under which a message got its key. See queue/machine/eras.h.
using Era = base::Identity<struct EraTag>;

// Identifies a message that was published with a delay until it becomes available and gets an
// OrderKey. Starts at 1 without gaps, in the order of publishing.
using DelayKey = base::Ordinal<struct DelayKeyTag>;

// The index of the log entry that contains a message.
using EntryIndex = base::Ordinal<struct EntryIndexTag>;

// Log time: microseconds since 1970, assigned by the leader. Never decreases (see
// Machine::Apply()). 0 means "none" where a time is optional.
using Time = base::Ordinal<struct QueueTimeTag>;

// A duration of log time, in microseconds.
using Span = uint64_t;
inline constexpr Span kMillisecond = 1000;
inline constexpr Span kSecond = 1'000'000;
// Upper limit for all configured durations.
inline constexpr Span kSpanMax = uint64_t{100} * 365 * 86'400 * kSecond;

// Returns `time` + `span`, limited to the largest time.
constexpr Time After(Time time, Span span) {
  return span > UINT64_MAX - time.value() ? Time(UINT64_MAX) : time + span;
}

// Returns the time on a clock that is `shift_us` ahead. 0 stays "none", and no other time becomes
// 0.
constexpr Time Shifted(Time time, int64_t shift_us) {
  if (time == Time()) return time;
  if (shift_us >= 0) return After(time, static_cast<Span>(shift_us));
  const Span back = 0 - static_cast<Span>(shift_us);
  return time.value() > back ? time - back : Time(1);
}

// Identifies the session between a shard and this queue. The shard's node chooses an id that is not
// reused, for example from its node id, incarnation and a counter.
using SessionId = base::Identity<struct SessionIdTag>;
// Increases each time the session is attached again, for example after a change of leader.
using SessionEpoch = base::Ordinal<struct SessionEpochTag>;
// Numbers the commands of a session, starting at 1 without gaps.
using SessionNumber = base::Ordinal<struct SessionNumberTag>;

// Identifies a consumer within its session. 0 stands for the session itself, which holds the
// messages received with Get.
using ConsumerNumber = base::Identity<struct ConsumerNumberTag>;
struct ConsumerId {
  SessionId session;
  ConsumerNumber number;
  friend auto operator<=>(const ConsumerId&, const ConsumerId&) = default;
};

// Where the header and body of a message are stored. Separate from the order key because entries
// may be rewritten: the message then has a new position, but keeps its place in the queue.
struct Position {
  EntryIndex entry;
  uint32_t slot = 0;  // Less than kSlotsMax.
  friend auto operator<=>(const Position&, const Position&) = default;
};
inline constexpr uint32_t kSlotsMax = 256;  // Maximum number of messages in one entry.

// A range of keys, including both ends.
struct KeyRange {
  OrderKey first;
  OrderKey last;
  uint64_t size() const { return last - first + 1; }
  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

using Priority = uint8_t;  // Higher values are delivered first.

enum class DeathReason : uint8_t { kRejected, kExpired, kMaxLength, kDeliveryLimit };

}  // namespace warren::queue
