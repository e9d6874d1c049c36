#include "cli/backup/verify.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/backup/inventory.h"
#include "cli/backup/recorder.h"

namespace warren::backup {
namespace {

Replay ReplayOfAll(const Manifest* manifest) {
  return {manifest, [](const cluster::Queue&) { return true; }};
}

// Series share the files of streams, and so their faults.
void AddFault(std::string_view text, Verdict* verdict) {
  if (std::ranges::count(verdict->faults, text) == 0) verdict->faults.emplace_back(text);
}
void AddFault(const absl::Status& status, Verdict* verdict) {
  if (!status.ok()) AddFault(std::string(status.message()), verdict);
}

void CheckStreams(const Archive& archive, const Manifest& manifest, Verdict* verdict) {
  for (const StreamFolder& folder : manifest.streams) {
    for (uint64_t file = 1; file <= folder.files; ++file) {
      const absl::Status status = archive.ReadChunks(folder, file).status();
      AddFault(status, verdict);
      if (absl::IsDataLoss(status))
        AddFault("delete the damaged files of streams, so that the next backup does not use them",
                 verdict);
    }
  }
}

void CheckSeries(const Archive& archive, const Manifest& manifest, const ProgressFn& progress,
                 Verdict* verdict) {
  admin::v1::SeriesReport::Series& row = *verdict->report.add_series() = RowOf(manifest);
  FlowReader reader(&archive, &manifest, progress, "verifying");
  Replay replay = ReplayOfAll(&manifest);
  if (!manifest.IsUsable()) {
    verdict->warnings.push_back(absl::StrCat("series ", manifest.series,
                                             " cannot be restored: its backup has not finished"));
  } else if (const absl::Status status = replay.Run(&reader, raft::LogTime(UINT64_MAX));
             status.ok()) {
    row.set_messages(0);
    bool is_complete = replay.cut().incomplete.empty() && !manifest.is_incomplete;
    for (const ReplayedQueue& queue : replay.queues()) {
      row.set_messages(row.messages() + queue.messages);
      if (!queue.is_incomplete) continue;
      // A queue that the source does not copy, as with `standby: false`, is missing on purpose.
      is_complete = is_complete && !queue.record->copy_of;
      verdict->warnings.push_back(
          absl::StrCat("series ", manifest.series, " ends with incomplete ",
                       NameOfQueue(queue.record->vhost, queue.record->name)));
    }
    if (!manifest.is_partial && cluster::HasUnfinishedRestore(replay.definitions())) {
      verdict->warnings.push_back(absl::StrCat("series ", manifest.series,
                                               " ends during a restore, and may lack its queues"));
    }
    if (IsStale(replay.cut().time, manifest.last)) {
      verdict->warnings.push_back(absl::StrCat("series ", manifest.series,
                                               " may lack the messages after its last cut, of ",
                                               ToText(manifest.Shown(replay.cut().time))));
    }
    if (is_complete)
      verdict->last_cut =
          std::max(verdict->last_cut.value_or(raft::LogTime()), manifest.Shown(replay.cut().time));
  } else {
    AddFault(status, verdict);
  }
  if (manifest.is_kept && manifest.IsUsable()) verdict->warnings.push_back(WarningOfKept(manifest));
  for (uint64_t file = reader.file() + 1; file <= manifest.files; ++file)
    AddFault(archive.ReadFile(manifest, file).status(), verdict);
  // The replay has read them, unless a stream has had no piece.
  if (!row.has_messages() || !replay.cut().incomplete.empty())
    CheckStreams(archive, manifest, verdict);
}

absl::Status CheckItem(const Archive& archive, const InventoryItem& item,
                       const ProgressFn& progress, Verdict* verdict) {
  if (const std::optional<std::string> loss = NameLoss(archive, item)) AddFault(*loss, verdict);
  if (!item.has_folder) return absl::OkStatus();
  const absl::StatusOr<Manifest> manifest = archive.ReadManifest(item.series);
  if (!manifest.ok()) {
    AddFault(manifest.status(), verdict);
    if (!absl::IsNotFound(manifest.status()) && !absl::IsDataLoss(manifest.status()))
      return absl::OkStatus();
    WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> files, archive.ListFiles(item.series));
    for (const uint64_t file : files)
      AddFault(archive.ReadFile({.series = item.series}, file).status(), verdict);
    return absl::OkStatus();
  }
  if (manifest->is_being_deleted) return absl::OkStatus();
  if (!absl::IsNotFound(item.indexed.status())) {
    AddFault(item.indexed.status(), verdict);
  } else if (manifest->IsUsable()) {
    verdict->warnings.push_back(absl::StrCat(
        item.indexed.status().message(),
        ", so a loss of this series would not be noticed; the next backup adds the file"));
  }
  CheckSeries(archive, *manifest, progress, verdict);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Verdict> Verify(const Archive& archive, const ProgressFn& progress) {
  WARREN_ASSIGN_OR_RETURN(const Inventory inventory, TakeInventory(archive, FileListing::kList));
  Verdict verdict;
  for (const InventoryItem& item : inventory) {
    const size_t faults = verdict.faults.size();
    const int rows = verdict.report.series_size();
    WARREN_RETURN_IF_ERROR(CheckItem(archive, item, progress, &verdict));
    WARREN_ASSIGN_OR_RETURN(const bool is_deleted, WasDeleted(archive, item.series));
    if (!is_deleted) continue;
    verdict.faults.resize(faults);  // A running backup has applied its retention meanwhile.
    if (verdict.report.series_size() > rows) verdict.report.mutable_series()->RemoveLast();
  }
  // These texts have a fixed length, so they compare as their times do.
  admin::v1::SeriesReport& report = verdict.report;
  for (const admin::v1::SeriesReport::Series& row : report.series()) {
    if (!row.has_first()) continue;
    if (!report.has_first() || row.first() < report.first()) report.set_first(row.first());
    if (row.last() > report.last()) report.set_last(row.last());
  }
  if (verdict.faults.empty() && !verdict.report.has_first())
    return absl::NotFoundError(archive.path() + " contains no finished backup");
  return verdict;
}

absl::StatusOr<admin::v1::BackupReport> VerifySeries(const Archive& archive,
                                                     const Manifest& manifest,
                                                     const ProgressFn& progress) {
  FlowReader reader(&archive, &manifest, progress, "verifying");
  Replay replay = ReplayOfAll(&manifest);
  WARREN_RETURN_IF_ERROR(replay.Run(&reader, raft::LogTime(UINT64_MAX)));
  return ReportOf(manifest, replay);
}

admin::v1::SeriesReport::Series RowOf(const Manifest& manifest) {
  admin::v1::SeriesReport::Series row;
  row.set_number(manifest.series);
  row.set_files(manifest.files);
  for (const StreamFolder& folder : manifest.streams) {
    if (folder.series == manifest.series) {
      row.set_files(row.files() + folder.files);
    } else {
      row.set_reused_bytes(row.reused_bytes() + folder.bytes);
    }
  }
  row.set_bytes(manifest.TotalBytes() - row.reused_bytes());
  if (manifest.IsUsable()) {
    row.set_first(ToText(manifest.Shown(manifest.first)));
    row.set_last(ToText(manifest.Shown(manifest.last)));
  }
  return row;
}

admin::v1::BackupReport ReportOf(const Manifest& manifest, const Replay& replay) {
  admin::v1::BackupReport report;
  report.set_series(manifest.series);
  const raft::LogTime cut = manifest.Shown(replay.cut().time);
  report.set_cut(ToText(cut));
  report.set_cut_us(cut.value());
  if (const std::optional<raft::LogTime> previous = replay.previous_cut()) {
    report.set_acknowledged_until(ToText(manifest.Shown(*previous)));
    report.set_acknowledged_until_us(manifest.Shown(*previous).value());
  }
  for (const ReplayedQueue& queue : replay.queues()) {
    admin::v1::BackupReport::Queue& row = *report.add_queues();
    row.set_vhost(queue.record->vhost);
    row.set_name(queue.record->name);
    row.set_messages(queue.messages);
    row.set_is_incomplete(queue.is_incomplete);
  }
  return report;
}

}  // namespace warren::backup
