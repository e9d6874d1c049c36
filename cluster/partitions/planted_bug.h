// Planted bugs: mistakes that tests switch on to prove that the simulator finds them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/planted_bug.h"

namespace warren::cluster {

// Only the simulator sets these values.
enum class PartitionPlantedBug : uint8_t {
  kNone,
  kFencedLate,          // After losing the lease, a node waits before it is fenced.
  kStartsUnfenced,      // A node serves clients after its start before it has found a majority.
  kPartialFences,       // A node that cannot reach all other nodes acts as if it had no majority.
  kContentsBeforeStop,  // An overlay is handed over while clients still publish to it.
  // After a restart during healing, a node serves the overlay that it has handed over.
  kSealForgotten,
  kResumesAlone,       // A loser resumes without waiting for the other losers.
  kOldRoundAccepted,   // Overlays of an abandoned healing count in the next one.
  kNameNotChecked,     // An adopted object replaces an existing object with the same name.
  kDiscardedSilently,  // Transient queues are deleted without a report.
  kOldAnswerAccepted,  // A catch-up answer from an earlier lease is accepted as current.
};
inline constexpr std::array<std::string_view, 11> kPartitionPlantedBugNames = {
    "none",
    "fenced-late",
    "starts-unfenced",
    "partial-fences",
    "contents-before-stop",
    "seal-forgotten",
    "resumes-alone",
    "old-round-accepted",
    "name-not-checked",
    "discarded-silently",
    "old-answer-accepted",
};

}  // namespace warren::cluster
