// Stats: the events of a run. They show how much a run without violations has tested.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "chaos/sim/types.h"

namespace warren::sim {

// The kinds of faults. A fault is counted when it has an effect, for example a partition when it
// has stopped a message.
enum class FaultKind : uint8_t {
  kMessageLost,
  kMessageDuplicated,
  kMessageReordered,  // Overtaken by a later message on the same link.
  kOneWayCut,         // A link that loses all messages in one direction.
  kPartition,         // Two sides that cannot reach each other.
  kSlowLink,
  // Crashes at the boundaries of chaos/sim/boundary.h.
  kCrashIdle,
  kCrashBeforeStore,
  kCrashAfterStore,
  kCrashWhileSending,
  kCrashAfterSend,
  kCrashAfterSync,
  kCrashBeforeStored,
  kCrashBeforeApply,
  kCrashAfterApply,
  kPowerLoss,  // All nodes at once.
  kWriteLost,
  kWriteTorn,
  kSyncFailed,
  kBitRot,
  kSlowDisk,
  kPause,      // A process that is stopped for some time, as with SIGSTOP.
  kTickDrift,  // A node whose ticks become longer or shorter.
  kClockJump,  // A node whose wall clock jumps.
};
inline constexpr std::array<std::string_view, 24> kFaultNames = {
    "message_lost",        "message_duplicated",
    "message_reordered",   "one_way_cut",
    "partition",           "slow_link",
    "crash_idle",          "crash_before_store",
    "crash_after_store",   "crash_while_sending",
    "crash_after_send",    "crash_after_sync",
    "crash_before_stored", "crash_before_apply",
    "crash_after_apply",   "power_loss",
    "write_lost",          "write_torn",
    "sync_failed",         "bit_rot",
    "slow_disk",           "pause",
    "tick_drift",          "clock_jump",
};

struct Stats {
  std::array<uint64_t, kFaultNames.size()> faults{};
  uint64_t steps = 0;          // Events stepped into cores.
  uint64_t messages = 0;       // Delivered messages.
  uint64_t elections = 0;      // Won elections.
  uint64_t commits = 0;        // Committed entries.
  uint64_t applied = 0;        // Applied entries of all nodes.
  uint64_t reads = 0;          // Answered reads.
  uint64_t snapshots = 0;      // Snapshots taken.
  uint64_t installs = 0;       // Snapshots installed by nodes that lagged behind.
  uint64_t fetched = 0;        // Bodies of live entries that were fetched for installs.
  uint64_t loads = 0;          // Loads of entries that were not in memory.
  uint64_t truncations = 0;    // Writes that replaced a suffix of the log.
  uint64_t changes = 0;        // Membership changes that took effect.
  uint64_t joint_changes = 0;  // Changes that used a joint phase.
  uint64_t transfers = 0;      // Elections won after a leadership transfer.
  uint64_t amnesia = 0;        // Starts of members that have lost acknowledged data.
  uint64_t cures = 0;          // Number of times such a member has caught up.
  Duration simulated{0};

  void Count(FaultKind kind) { ++faults[static_cast<size_t>(kind)]; }
};

}  // namespace warren::sim
