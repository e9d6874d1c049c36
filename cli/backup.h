// Runs backups and restores with the node of a command. They use the argument "target" and the
// option --key-file, and print their progress to standard error.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"

#include "cli/call.h"

namespace warren::cli {

absl::Status RunBackup(Call& call);
absl::Status RunRestore(Call& call);  // With --dry-run, it changes nothing.
absl::Status RunVerifyBackup(Call& call);

// Writes a backup that has, of the listed queues, only the messages in entries after these indexes;
// of other queues it has all messages. Verifies the backup, and prints the number of messages per
// queue. Fails if a queue is incomplete.
absl::Status SaveMessagesAfter(Call& call,
                               const std::vector<std::pair<uint64_t, uint64_t>>& group_and_index);

}  // namespace warren::cli
