// Mistakes that can be switched on to verify that the simulator finds them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/planted_bug.h"

namespace warren::standby {

enum class PlantedBug : uint8_t {
  kNone,
  kNoCuts,                    // A failover applies everything that has arrived.
  kCutWithoutNextRound,       // The end of a round makes this round safe, not the previous one.
  kCutBeforeStored,           // A cut does not wait until the copies have stored their pieces.
  kStaleLeaderTrusted,        // The report of a leader needs no majority.
  kSnapshotKeepsRound,        // A round with a snapshot counts as safe.
  kDeletionKeepsTargets,      // The deletion of an awaited queue does not raise the other targets.
  kRoundSpansConnections,     // A new connection continues the round of the previous one.
  kSnapshotOfLaggingReplica,  // A replica continues a copy that a more advanced replica has begun.
  kRepeatedBatchAdded,        // A failover adds a batch as often as it is in the log.
  kLimitsKept,                // A failover applies the queue's limits to the messages that it adds.
  kPositionTrustedByTerm,     // An index and a term count as proof of a shared history.
  kLostCopyDeleted,           // A copy is deleted although its source has lost its messages.
  kRejoinComparesIndexes,     // A rejoin ignores that its own log may have gone backwards.
  kRejoinForgetsTakeOver,     // A rejoin ignores that its queues were copies of the other site's.
};

// The bugs before it need no loss of data.
inline constexpr PlantedBug kFirstBugAboutLosses = PlantedBug::kPositionTrustedByTerm;

inline constexpr std::array<std::string_view, 15> kPlantedBugNames = {"none",
                                                                      "no-cuts",
                                                                      "cut-without-next-round",
                                                                      "cut-before-stored",
                                                                      "stale-leader-trusted",
                                                                      "snapshot-keeps-round",
                                                                      "deletion-keeps-targets",
                                                                      "round-spans-connections",
                                                                      "snapshot-of-lagging-replica",
                                                                      "repeated-batch-added",
                                                                      "limits-kept",
                                                                      "position-trusted-by-term",
                                                                      "lost-copy-deleted",
                                                                      "rejoin-compares-indexes",
                                                                      "rejoin-forgets-take-over"};

}  // namespace warren::standby
