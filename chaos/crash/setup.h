// The parameters of a trial, derived from its seed: sizes, operations and crashes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/rng.h"
#include "chaos/crash/entry_book.h"
#include "replication/log/config.h"
#include "replication/log/disk/testing/simulated_disk.h"
#include "replication/log/log_point.h"

namespace warren::crash {

enum class Act : uint8_t {
  kAppend,
  kReplace,  // Entries of a new leader replace the last ones.
  kHardState,
  kTruncate,
  kSnapshot,
  kInstall,    // Install a leader's snapshot.
  kBringBack,  // Write missing entries again.
  kCreate,
  kDestroy,
  kSenseless,  // An invalid write, which the log must refuse.
  kHostile,    // A message that contains forged frames of the log.
  kRead,
  kRound,  // Write the queued data as one frame.
  kSeal,
  kMaintain,
  kTime,  // Advance the clock.
};
inline constexpr size_t kActs = 16;

struct CrashSetup {
  uint64_t seed = 0;
  log::LogConfig config;
  log::SimulatedDiskOptions disk;
  EntryBook::Sizes sizes;
  std::array<uint64_t, kActs> weights{};
  uint64_t lives = 5;
  uint64_t acts_max = 300;  // Maximum number of operations in one life.
  uint64_t groups_max = 4;
  uint64_t entries_max = 20;  // Maximum number of entries in one write.
  uint64_t lost_one_in = 6;   // One in this many writes may be lost in a power failure.
  bool has_streams = false;   // Most groups are streams, and most snapshots keep long runs.
};

CrashSetup DrawSetup(uint64_t seed);

// How a life ends.
enum class End : uint8_t {
  // A power failure before or after a step of the log.
  kAtPoint,
  kAtChange,  // A power failure during a change of the disk.
  kOpening,   // The same while the log is being opened.
  kKill,      // Only the process is killed.
  kStop,      // Everything is written and sealed; then the process is killed or the power fails.
  kFailure,   // The disk fails, then the power.
};
inline constexpr size_t kEnds = 6;

struct Ending {
  End end = End::kKill;
  log::LogStep step = log::LogStep::kAppend;  // Only for kAtPoint.
  log::Moment moment = log::Moment::kBefore;
  uint64_t nth = 1;  // At the n-th occurrence of the step, or the n-th change of the disk.
  log::DiskOperation operation = log::DiskOperation::kSync;  // Only for kFailure.
  bool is_damaged = false;  // Afterwards, damaged copies of the disk are tested.
};
Ending DrawEnding(base::Rng& rng);

}  // namespace warren::crash
