#include "cli/backup/inventory.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"

namespace warren::backup {
namespace {

absl::StatusOr<Manifest> WithoutPositions(absl::StatusOr<Manifest> manifest) {
  if (!manifest.ok()) return manifest;
  manifest->start.clear();
  manifest->positions.clear();
  return manifest;
}

}  // namespace

// A writer changes the manifest before the index, and a deletion removes the manifest last. So
// this function reads in the opposite order.
absl::StatusOr<Inventory> TakeInventory(const Archive& archive, FileListing listing) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> indexed, archive.ListIndex());
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> folders, archive.ListSeries());
  std::set<uint64_t> all(indexed.begin(), indexed.end());
  all.insert(folders.begin(), folders.end());
  Inventory inventory;
  for (const uint64_t series : all) {
    InventoryItem item{.series = series, .has_folder = std::ranges::binary_search(folders, series)};
    item.indexed = WithoutPositions(archive.ReadIndex(series));
    if (listing == FileListing::kList) {
      WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> files, archive.ListFiles(series));
      if (!files.empty()) item.last_file = files.back();
    }
    item.manifest = WithoutPositions(archive.ReadManifest(series));
    if (absl::IsNotFound(item.manifest.status())) {
      WARREN_ASSIGN_OR_RETURN(const bool is_deleted, WasDeleted(archive, series));
      if (is_deleted) continue;
    }
    inventory.push_back(std::move(item));
  }
  return inventory;
}

absl::StatusOr<bool> WasDeleted(const Archive& archive, uint64_t series) {
  const absl::StatusOr<Manifest> manifest = archive.ReadManifest(series);
  if (manifest.ok()) return manifest->is_being_deleted;
  if (!absl::IsNotFound(manifest.status()) || !absl::IsNotFound(archive.ReadIndex(series).status()))
    return false;
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> files, archive.ListFiles(series));
  return files.empty();
}

// After a crash, one flow file can be newer than the manifest.
std::optional<std::string> NameLoss(const Archive& archive, const InventoryItem& item) {
  const std::string index = archive.PathOf(IndexName(item.series));
  if (!item.has_folder) {
    return absl::StrCat("series ", item.series,
                        " was deleted: ", archive.PathOf(FolderName(item.series)),
                        " is missing; if that is intended, also delete ", index);
  }
  if (!item.manifest.ok() || item.manifest->is_being_deleted) return std::nullopt;
  const Manifest& manifest = *item.manifest;
  const std::string path = archive.PathOf(item.series, 0);
  if (item.indexed.ok() && item.indexed->id != manifest.id)
    return absl::StrCat(path, " belongs to another series than ", index);
  const uint64_t files = std::max(item.indexed.ok() ? item.indexed->files : 0,
                                  item.last_file > manifest.files + 1 ? item.last_file : 0);
  if (files <= manifest.files) return std::nullopt;
  return absl::StrCat(path, " is an older version: it has ", manifest.files, " of ", files,
                      " files, so a restore ends too early",
                      item.indexed.ok() && item.indexed->files > manifest.files
                          ? "; " + index + " is a later version"
                          : "");
}

absl::StatusOr<std::vector<std::string>> NameLosses(const Archive& archive) {
  WARREN_ASSIGN_OR_RETURN(const Inventory inventory, TakeInventory(archive, FileListing::kSkip));
  std::vector<std::string> losses;
  for (const InventoryItem& item : inventory) {
    if (std::optional<std::string> loss = NameLoss(archive, item))
      losses.push_back(*std::move(loss));
  }
  return losses;
}

std::optional<RestorableTimes> TimesIn(const Inventory& inventory) {
  std::optional<RestorableTimes> times;
  for (const InventoryItem& item : inventory) {
    if (!item.manifest.ok() || !item.manifest->IsRestorable()) continue;
    const Manifest& series = *item.manifest;
    const RestorableTimes own{series.Shown(series.first), series.Shown(series.last)};
    const RestorableTimes others = times.value_or(own);
    times = RestorableTimes{std::min(own.first, others.first), std::max(own.last, others.last)};
  }
  return times;
}

}  // namespace warren::backup
