#include "cli/commands/backup.h"
#include "cli/table.h"

namespace warren::cli {

CommandGroup BackupCommands() {
  const Argument target = {"target",
                           "a directory, or s3://bucket/prefix with AWS_ACCESS_KEY_ID, "
                           "AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_ENDPOINT_URL"};
  const Option key = {"key-file", "file",
                      "the key of an encrypted backup: 32 or more random bytes"};
  return {
      "Backups",
      {
          {.name = "backup",
           .help = "Copy the definitions and all durable queues and streams while clients use "
                   "them. Each run adds a series to the target, or continues an interrupted one. "
                   "The node may belong to a standby. "
                   "A backup contains password hashes and the credentials of links.",
           .arguments = {target},
           .options = {{"follow", "",
                        "continue the last series until SIGINT or SIGTERM, so that any time can "
                        "be restored"},
                       {"keep-for", "duration",
                        "delete the series that no time within this duration needs, such as 7d"},
                       {"keep", "count",
                        "keep the last so many series, and delete the others unless --keep-for "
                        "needs them; with --follow, that is 1d by default"},
                       key},
           .timeout = absl::InfiniteDuration(),
           .run = RunBackup},
          {.name = "restore",
           .help = "Add the definitions and queues of a backup that the cluster lacks, or only "
                   "those of --vhost. Existing objects are never overwritten, but in a new "
                   "cluster, queues that exist get the messages. Shovels and "
                   "upstreams are paused. Messages for unfinished queues wait, or are refused. "
                   "Repeat the command to continue after an interruption.",
           .arguments = {{target.name, target.help, Count::kOptional}},
           .options = {{"time", "time", "restore this time, such as 2030-01-31T09:30:00Z"},
                       {"queue", "name", "restore only this queue of --vhost, with its bindings"},
                       {"queues-only", "",
                        "restore queues with their bindings, but no users, policies or parameters"},
                       {"as", "name", "give the queue this name, and no bindings"},
                       {"append", "",
                        "add the messages to queues that exist; a repetition with the same time "
                        "adds nothing"},
                       {"allow-duplicates", "",
                        "with --append, also add messages whose x-deduplication-header the queue "
                        "remembers"},
                       {"restart-ttl", "", "give messages the TTL that they had left at that time"},
                       {"abort", "",
                        "give up interrupted restores, and delete their unfinished queues; needs "
                        "no target"},
                       key},
           .timeout = absl::InfiniteDuration(),
           .run = RunRestore,
           .preview = RunRestore},
          {.name = "verify_backup",
           .help = "Check all files of a backup, replay it, and show the times that it can "
                   "restore. Fails if a series is missing. Needs no node.",
           .arguments = {target},
           .options = {{"max-age", "duration",
                        "fail if the last complete backup is older, such as 26h"},
                       key},
           .needs_node = false,
           .run = RunVerifyBackup},
          {.name = "backup_status",
           .help = "Show the age of the last complete backup that was taken from this cluster.",
           .run = RunBackupStatus},
      }};
}

}  // namespace warren::cli
