#include "cli/backup/retention.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/status_macros.h"

namespace warren::backup {
namespace {

// A follower that stores no cut for so long has probably been killed.
constexpr uint64_t kFollowerSilenceUsMax = uint64_t{86'400} * 1'000'000;

// Of a series that somebody has removed, only the index is left. Null: nothing can be read.
const Manifest* KnownManifestOf(const InventoryItem& item) {
  const absl::StatusOr<Manifest>& known = item.has_folder ? item.manifest : item.indexed;
  return known.ok() ? &*known : nullptr;
}

raft::LogTime WindowBegin(raft::LogTime now, const Retention& retention) {
  return raft::LogTime(now.value() - std::min(retention.age_us.value_or(0), now.value()));
}

raft::LogTime OwnWallTime() {
  return raft::LogTime(static_cast<uint64_t>(absl::ToUnixMicros(base::SystemClock().WallNow())));
}

// Judges the series before the current one, from the newest to the oldest.
class SeriesChooser {
 public:
  SeriesChooser(const Retention& retention, const Manifest& current, const Archive& archive)
      : retention_(retention),
        current_(current),
        archive_(archive),
        since_(WindowBegin(current.last, retention)),
        shown_since_(WindowBegin(std::min(current.Shown(current.last), OwnWallTime()), retention)),
        lacks_times_(IsRecent(current, current.first)) {}

  // The series of another cluster stay: this one may be its empty replacement.
  bool Keeps(const Manifest& series, bool has_folder) {
    if (series.is_being_deleted) return false;
    if (series.cluster != current_.cluster || (series.is_kept && series.IsUsable())) return true;
    if (!series.IsUsable()) return false;
    const bool is_in_use =
        has_folder && series.is_followed && current_.last < series.last + kFollowerSilenceUsMax;
    const bool is_needed =
        is_in_use || kept_ < retention_.series || lacks_times_ || IsRecent(series, series.last);
    if (!is_needed || !has_folder) return is_needed;
    // A time between two series is restored from the earlier one.
    const bool ends_window = lacks_times_ && !IsRecent(series, series.first);
    if (kept_ >= retention_.series && !ends_window) return true;
    // A series that lacks a queue or a file replaces no earlier one.
    if (series.is_incomplete || !archive_.CheckSizes(series).ok()) return true;
    ++kept_;
    if (ends_window) lacks_times_ = false;
    return true;
  }

 private:
  // The log clock jumps if a cluster starts with a wrong wall clock. So all clocks must agree that
  // a time is old.
  bool IsRecent(const Manifest& series, raft::LogTime time) const {
    return retention_.age_us && (time > since_ || series.Shown(time) > shown_since_);
  }

  const Retention& retention_;
  const Manifest& current_;
  const Archive& archive_;
  const raft::LogTime since_;
  const raft::LogTime shown_since_;
  bool lacks_times_;
  uint64_t kept_ = 1;
};

absl::Status RepairIndex(const InventoryItem& item, Archive* archive) {
  const bool is_lost =
      absl::IsNotFound(item.indexed.status()) || absl::IsDataLoss(item.indexed.status());
  if (!is_lost || !item.manifest.ok() || !item.manifest->IsRestorable()) return absl::OkStatus();
  const absl::StatusOr<Manifest> whole = archive->ReadManifest(item.series);
  return whole.ok() && whole->IsRestorable() ? archive->WriteIndex(*whole) : absl::OkStatus();
}

// A series writes its own folders before its manifest names them. One that cannot be read may need
// the folders of all earlier ones.
absl::Status DeleteUnneededFolders(const std::vector<StreamFolder>& folders,
                                   const Inventory& inventory, Archive* archive) {
  std::set<uint64_t> writers;
  std::set<uint64_t> reused;
  uint64_t last_unreadable = 0;
  for (const InventoryItem& item : inventory) {
    writers.insert(item.series);
    const Manifest* const series = KnownManifestOf(item);
    if (series == nullptr) last_unreadable = item.series;
    if (series == nullptr) continue;
    for (const StreamFolder& folder : series->streams) reused.insert(folder.id);
  }
  for (const StreamFolder& folder : folders) {
    if (folder.series > last_unreadable && !writers.contains(folder.series) &&
        !reused.contains(folder.id))
      WARREN_RETURN_IF_ERROR(archive->Delete(folder));
  }
  return absl::OkStatus();
}

// The manifest of the series must be known.
absl::Status RemoveSeries(const InventoryItem& item, Archive* archive) {
  return item.has_folder ? archive->Delete(*KnownManifestOf(item))
                         : archive->RemoveFromIndex(item.series);
}

}  // namespace

// A series that cannot be read stays: it may have another key.
absl::StatusOr<Inventory> ApplyRetention(const Retention& retention, const Manifest& current,
                                         const std::function<void(const std::string&)>& warn,
                                         Archive* archive) {
  // First, so that the series of each folder is in the inventory.
  WARREN_ASSIGN_OR_RETURN(const std::vector<StreamFolder> folders, archive->ListStreamFolders());
  WARREN_ASSIGN_OR_RETURN(Inventory all, TakeInventory(*archive, FileListing::kSkip));
  std::ranges::reverse(all);
  SeriesChooser chooser(retention, current, *archive);
  Inventory staying;
  for (InventoryItem& item : all) {
    const Manifest* const series = KnownManifestOf(item);
    const bool is_judged = retention.HasRule() && item.series < current.series;
    if (is_judged && series == nullptr)
      warn(absl::StrCat(item.manifest.status().message(),
                        "; the retention leaves this series to you"));
    const bool stays = !is_judged || series == nullptr || chooser.Keeps(*series, item.has_folder);
    WARREN_RETURN_IF_ERROR(stays ? RepairIndex(item, archive) : RemoveSeries(item, archive));
    if (stays) staying.push_back(std::move(item));
  }
  std::ranges::reverse(staying);
  if (retention.HasRule()) WARREN_RETURN_IF_ERROR(DeleteUnneededFolders(folders, staying, archive));
  return staying;
}

}  // namespace warren::backup
