#include "chaos/nodes/decay.h"

#include <cstdint>
#include <vector>

#include "fmt/format.h"
#include "replication/log/disk/file_system.h"

namespace warren::node_sim {
namespace {

Damage DrawDamage(base::Rng& rng) {
  const uint64_t choice = rng.Below(6);
  return choice == 0 ? Damage::kGarbage : choice == 1 ? Damage::kCut : Damage::kFlip;
}

}  // namespace

std::string DamageDisk(log::SimulatedDisk& disk, base::Rng& rng, std::optional<Damage> how) {
  std::vector<std::string> segments;
  std::vector<std::string> tables;
  for (const std::string& path : disk.Files()) {
    const bool is_of_stream = path.contains("/streams/");
    if (is_of_stream || path.contains("/segment-")) segments.push_back(path);
    if (path.ends_with(".sst")) tables.push_back(path);
  }
  const bool in_store = !how.has_value() && !tables.empty() && rng.OneIn(2);
  const std::vector<std::string>& from = in_store ? tables : segments;
  if (from.empty()) return "there is no file to damage";
  const std::string& path = from[rng.Below(from.size())];
  const uint64_t size = disk.SizeOf(path).value_or(0);
  if (size == 0) return "there is no file to damage";
  const uint64_t offset = rng.Below(size);
  const Damage damage = how.has_value() ? *how : DrawDamage(rng);
  absl::Status status;
  std::string what;
  if (damage == Damage::kGarbage || damage == Damage::kStale) {
    const bool is_stale = damage == Damage::kStale;
    status = disk.ScribbleOn(path, offset / log::kBlockBytes,
                             is_stale ? log::Scribble::kOlder : log::Scribble::kGarbage);
    what = is_stale ? "older content" : "garbage";
  } else if (damage == Damage::kCut && !in_store) {
    status = disk.Cut(path, offset);
    what = "cut";
  } else {  // A store file without its end is refused at recovery, which is correct.
    status = disk.Flip(path, offset, static_cast<uint8_t>(1U << rng.Below(8)));
    what = "a flipped bit";
  }
  return fmt::format("{} in {} at {}: {}", what, path, offset, status.ToString());
}

}  // namespace warren::node_sim
