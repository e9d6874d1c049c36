// Inventory: the series that a target has, and those that it should have.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/backup/archive.h"

namespace warren::backup {

// The manifests lack their positions, which can be large.
struct InventoryItem {
  uint64_t series = 0;
  bool has_folder = false;
  absl::StatusOr<Manifest> manifest{};
  absl::StatusOr<Manifest> indexed{};
  uint64_t last_file = 0;  // Of the folder, before the manifest was read. 0 unless it was listed.
};
using Inventory = std::vector<InventoryItem>;  // Ascending.

// A backup may write to the target meanwhile.
enum class FileListing : bool { kSkip, kList };
absl::StatusOr<Inventory> TakeInventory(const Archive& archive, FileListing listing);
// Returns whether a backup is deleting the series, or nothing at all is left of it.
absl::StatusOr<bool> WasDeleted(const Archive& archive, uint64_t series);

// Says that the series is missing, or that its manifest is not the latest one.
std::optional<std::string> NameLoss(const Archive& archive, const InventoryItem& item);
absl::StatusOr<std::vector<std::string>> NameLosses(const Archive& archive);

// The values of `restore --time` that the target covers, as people see them.
struct RestorableTimes {
  raft::LogTime first{};
  raft::LogTime last{};
};
std::optional<RestorableTimes> TimesIn(const Inventory& inventory);

}  // namespace warren::backup
