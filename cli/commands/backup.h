// Runs backups and restores with the node of a command. They use the argument "target" and the
// option --key-file, and print their progress to standard error.
#pragma once

#include "absl/status/status.h"

#include "cli/call.h"
#include "proto/standby_admin.pb.h"

namespace warren::cli {

absl::Status RunBackup(Call& call);
absl::Status RunRestore(Call& call);  // With --dry-run, it changes nothing.
absl::Status RunVerifyBackup(Call& call);
absl::Status RunBackupStatus(Call& call);

// Writes a backup of the messages that the other site may lack. Verifies the backup, and prints the
// number of messages per queue. Fails if a queue is incomplete.
absl::Status SaveMessagesOf(Call& call, const admin::v1::RejoinPlan& plan);

}  // namespace warren::cli
