// Simulates the decay of stored data.
#pragma once

#include <cstdint>
#include <string>

#include "base/rng.h"
#include "replication/log/disk/testing/simulated_disk.h"
#include "replication/log/wal/types.h"

namespace warren::crash {

enum class DamageKind : uint8_t { kFlip, kZeros, kGarbage, kOlder, kCut, kRemoval };

struct DamageDone {
  std::string path;  // "" if there was no file to damage.
  DamageKind kind = DamageKind::kFlip;
  uint64_t offset = 0;  // Start and end of the damage.
  uint64_t end = 0;

  bool IsInStore() const { return path.contains("/store/"); }
  bool IsInEntryFile() const { return path.contains("/streams/"); }
  bool IsInSegment() const { return path.contains("/segment-"); }
};
std::string Describe(const DamageDone& damage);

// Damages one place in a file of the log, of the store or of a stream.
DamageDone DoDamage(log::SimulatedDisk& disk, base::Rng& rng);

// The intact frame with the highest number; number 0 if there is none.
struct LastFrame {
  log::SegmentNo segment;
  log::FrameNo number;
  std::string path;
  uint64_t offset = 0;  // Offsets of its first byte and of the first byte after it.
  uint64_t end = 0;
};
LastFrame FindLastFrame(log::SimulatedDisk& disk);

// True if the damage makes the last frame look incomplete. A log cannot distinguish this from a
// power failure, unless the watermark shows it (docs/formats/log_segments.md). Call it before
// applying the damage to `disk`.
bool MayHideLastFrame(log::SimulatedDisk& disk, const DamageDone& damage);

}  // namespace warren::crash
