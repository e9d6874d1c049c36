// The last backup is too old, or there is none although the configuration expects one.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindOverdueBackup(const Observation& seen, Findings* found) {
  const api::BackupStatus& status = seen.backup;
  if (!status.is_overdue()) return;
  found->push_back(
      {.object = ClusterOf(seen),
       .summary = status.has_last_backup() ? "Backups have stopped" : "The cluster has no backup",
       .evidence = absl::StrCat(status.summary(), " The limit is ",
                                TimeText(absl::Seconds(status.max_age_seconds())), "."),
       .next_step = absl::StrCat(
           "Read the output of `warrenctl backup", status.follows() ? " --follow" : "",
           "`, and start it again. If the limit does not fit, set `warren.backup.max_age`.")});
}

}  // namespace warren::operations
