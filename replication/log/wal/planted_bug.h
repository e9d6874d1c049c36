// Mistakes that can be switched on to verify that the crash tests find them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/planted_bug.h"

namespace warren::log {

// Each is checked where the mistake would be. Only tests set them.
enum class PlantedBug : uint8_t {
  kNone,
  kRecycleBeforeMoveSynced,  // A segment is reused before its entries are durable in the store.
  kLifeNotChecked,  // A frame of an earlier life of a file is accepted as one of this life.
  kNonceConstant,   // A client that knows the format can publish a message that looks like a frame.
  kWatermarkAheadOfSync,  // The watermark file names a frame that is not durable yet.
  // Compaction removes entries that are dead only according to a snapshot that is not synced.
  kDeadAboveSyncedSnapshot,
  kNoTombstoneForSuffix,    // Entries in the store remain there after they were replaced.
  kCompleteBeforeSync,      // A write is reported as complete before it is synced.
  kDirectoryNotSynced,      // The name of a new segment file may be lost in a power failure.
  kDamageTakenForTornTail,  // Recovery stops at the first damage without reporting it.
  kHardStateLeftBehind,     // Retiring a segment deletes the last copy of a hard state.
  kEntryFileNotSynced,      // A segment retires before its entry files are durable.
  kEntryFileRemovedEarly,   // An entry file is removed before the snapshot is durable.
};
inline constexpr std::array<std::string_view, 13> kPlantedBugNames = {
    "none",
    "recycle-before-move-synced",
    "life-not-checked",
    "nonce-constant",
    "watermark-ahead-of-sync",
    "dead-above-synced-snapshot",
    "no-tombstone-for-suffix",
    "complete-before-sync",
    "directory-not-synced",
    "damage-taken-for-torn-tail",
    "hard-state-left-behind",
    "stream-file-not-synced",
    "stream-file-removed-early",
};

}  // namespace warren::log
