#include "backup/verify.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "backup/recorder.h"
#include "base/status_macros.h"

namespace warren::backup {
namespace {

absl::StatusOr<admin::v1::BackupReport> ReplayAll(const Manifest& manifest, FlowReader* reader) {
  Replay replay(&manifest, [](const cluster::Queue&) { return true; });
  WARREN_RETURN_IF_ERROR(replay.Run(reader, raft::LogTime(UINT64_MAX)));
  return ReportOf(manifest, replay);
}

void CheckFile(const Archive& archive, const Manifest& manifest, uint64_t file, Verdict* verdict) {
  const absl::Status status = archive.ReadFile(manifest, file).status();
  if (!status.ok()) verdict->faults.emplace_back(status.message());
}

void CheckSeries(const Archive& archive, const Manifest& manifest, const ProgressFn& progress,
                 Verdict* verdict) {
  admin::v1::SeriesReport::Series& row = *verdict->report.add_series() = RowOf(manifest);
  FlowReader reader(&archive, &manifest, progress, "verifying");
  if (!manifest.IsUsable()) {
    verdict->warnings.push_back(absl::StrCat("series ", manifest.series,
                                             " cannot be restored: its backup has not finished"));
  } else if (const auto report = ReplayAll(manifest, &reader); report.ok()) {
    row.set_messages(0);
    for (const admin::v1::BackupReport::Queue& queue : report->queues()) {
      row.set_messages(row.messages() + queue.messages());
      if (!queue.is_incomplete()) continue;
      verdict->warnings.push_back(absl::StrCat("series ", manifest.series, " ends with incomplete ",
                                               NameOfQueue(queue.vhost(), queue.name())));
    }
  } else {
    verdict->faults.emplace_back(report.status().message());
  }
  if (manifest.is_kept && manifest.IsUsable()) verdict->warnings.push_back(WarningOfKept(manifest));
  for (uint64_t file = reader.file() + 1; file <= manifest.files; ++file)
    CheckFile(archive, manifest, file, verdict);
}

}  // namespace

absl::StatusOr<Verdict> Verify(const Archive& archive, const ProgressFn& progress) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> all, archive.ListSeries());
  Verdict verdict;
  for (const uint64_t series : all) {
    const absl::StatusOr<Manifest> manifest = archive.ReadManifest(series);
    if (manifest.ok()) {
      if (!manifest->is_being_deleted) CheckSeries(archive, *manifest, progress, &verdict);
      continue;
    }
    verdict.faults.emplace_back(manifest.status().message());
    if (!absl::IsNotFound(manifest.status()) && !absl::IsDataLoss(manifest.status())) continue;
    WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> files, archive.ListFiles(series));
    for (const uint64_t file : files) CheckFile(archive, {.series = series}, file, &verdict);
  }
  const auto& rows = verdict.report.series();
  if (verdict.faults.empty() &&
      std::none_of(rows.begin(), rows.end(), [](const auto& row) { return row.has_first(); })) {
    return absl::NotFoundError(archive.path() + " contains no finished backup");
  }
  return verdict;
}

absl::StatusOr<admin::v1::BackupReport> VerifySeries(const Archive& archive,
                                                     const Manifest& manifest,
                                                     const ProgressFn& progress) {
  FlowReader reader(&archive, &manifest, progress, "verifying");
  return ReplayAll(manifest, &reader);
}

admin::v1::SeriesReport::Series RowOf(const Manifest& manifest) {
  admin::v1::SeriesReport::Series row;
  row.set_number(manifest.series);
  row.set_files(manifest.files);
  row.set_bytes(manifest.bytes);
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
