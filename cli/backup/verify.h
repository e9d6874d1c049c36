// Checks a backup without a cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/backup/replay.h"
#include "proto/backup_admin.pb.h"

namespace warren::backup {

struct Verdict {
  admin::v1::SeriesReport report{};   // The series whose manifests can be read.
  std::vector<std::string> faults{};  // One for each damaged or missing file, at least.
  std::vector<std::string> warnings{};
  std::optional<raft::LogTime> last_cut{};  // At the end of an intact series with all queues.
};
// Reads every file of every series, and replays each series up to its first fault.
absl::StatusOr<Verdict> Verify(const Archive& archive, const ProgressFn& progress);

// Replays one series to its end, and returns its queues.
absl::StatusOr<admin::v1::BackupReport> VerifySeries(const Archive& archive,
                                                     const Manifest& manifest,
                                                     const ProgressFn& progress);

admin::v1::SeriesReport::Series RowOf(const Manifest& manifest);
// Has one row for each of replay.queues().
admin::v1::BackupReport ReportOf(const Manifest& manifest, const Replay& replay);

}  // namespace warren::backup
