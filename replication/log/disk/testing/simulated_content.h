// SimulatedContent: the bytes of a simulated file, and which of them are durable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/containers/interval_set.h"
#include "base/rng.h"
#include "replication/log/disk/file_system.h"

namespace warren::log {

// Which unsynced writes are on the disk after a power failure.
enum class Survival : uint8_t { kNone, kAll, kPrefix, kRandom };
struct Fate {
  Survival survival = Survival::kNone;
  size_t granule_bytes = kSectorBytes;  // Size of atomic writes: 512 or 4096.
};

enum class Scribble : uint8_t {
  kZeros,
  kGarbage,
  kOlder,  // The previous content of the disk at this position.
};

// Reads return the latest content. Synced content is durable. Each sector that was written since,
// and the file size, may be lost independently.
//
// Thread safety: a plain value.
class SimulatedContent {
 public:
  uint64_t size() const { return now_.size(); }
  size_t Read(uint64_t offset, size_t size, char* out) const;
  void Write(uint64_t offset, std::string_view bytes);
  void Resize(uint64_t size);
  void Sync();
  // Like Linux: unsynced content remains readable until the machine stops, and counts as written,
  // but is not on the disk, even after a later Sync().
  void FailSync() { at_risk_.Clear(); }
  // Simulates a power failure.
  void Crash(const Fate& fate, base::Rng& rng);

  // Damages durable content; syncing does not repair it. Positions outside of the file are ignored.
  void Flip(uint64_t offset, uint8_t mask);
  void ScribbleOn(uint64_t offset, size_t size, Scribble with, base::Rng& rng);
  void Cut(uint64_t size);

 private:
  static bool Survives(const Fate& fate, uint64_t granule, uint64_t prefix_end, uint64_t chance,
                       base::Rng& rng);

  std::string now_;
  std::string durable_;
  std::string older_;          // Each sector's content before its last synced change.
  base::IntervalSet at_risk_;  // Sector numbers.
};

}  // namespace warren::log
