// Planted bugs: deliberate mistakes. A test switches one on to check that it finds the mistake.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/planted_bug.h"

namespace warren::queue {

// Only the model test (chaos/queue_model) sets them.
enum class PlantedBug : uint8_t {
  kNone,
  kReturnLosesPlace,        // A returned message goes to the end of its priority level.
  kLeaseLeakedOnDetach,     // When a session ends, one of its leases is not returned.
  kDuplicateAfterSnapshot,  // A restored machine has lost the producer sequences.
  kUnseenConfirmed,         // A sequence below the window is reported as a duplicate.
  kTtlByWrongClock,         // The TTL is counted from the previous command instead of the publish.
  kDeliveryLimitOffByOne,
  kDeadLetterLostWhenRefused,
  kDropHeadOfWrongPriority,  // Drops the oldest message, regardless of its priority.
  kTwoActiveConsumers,       // A consumer takes over before the previous active one has finished.
  kLiveSetMissesDelayed,
  // With these two, the balance still adds up.
  kRepeatCountedAsDuplicate,  // The messages of a repeated command arrive again, as duplicates.
  kSnapshotForgetsAcks,       // A restored balance lacks the acknowledged messages on both sides.
};
inline constexpr std::array<std::string_view, 13> kPlantedBugNames = {
    "none",
    "return-loses-place",
    "lease-leaked-on-detach",
    "duplicate-after-snapshot",
    "unseen-confirmed",
    "ttl-by-wrong-clock",
    "delivery-limit-off-by-one",
    "dead-letter-lost-when-refused",
    "drop-head-of-wrong-priority",
    "two-active-consumers",
    "live-set-misses-delayed",
    "repeat-counted-as-duplicate",
    "snapshot-forgets-acks",
};

}  // namespace warren::queue
