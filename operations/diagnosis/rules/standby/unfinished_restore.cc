// A restore runs, or was interrupted. The cluster cannot tell which.
#include "cluster/catalog/unfinished_restore.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

#include "operations/backup/restore.h"
#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

void FindHeldMessages(const Observation& seen, Findings* found) {
  for (const ObservedQueue& queue : seen.queues) {
    const cluster::Queue& record = *queue.record;
    if (!cluster::HeldFor(record)) continue;
    found->push_back(
        {.object = ClusterOf(seen),
         .summary = "A restore has left messages in a holding queue",
         .evidence = absl::StrCat("Queue '", record.name, "' in vhost '", record.vhost,
                                  "' has messages that were published during a restore."),
         .next_step = "Repeat the restore of its queue with the same --time. Otherwise move the "
                      "messages with a shovel, and delete the holding queue."});
    return;
  }
}

}  // namespace

void FindUnfinishedRestore(const Observation& seen, Findings* found) {
  if (!seen.IsActiveSite()) return;
  uint64_t copies = 0;
  std::string evidence;
  for (const ObservedQueue& queue : seen.queues) {
    const cluster::Queue& record = *queue.record;
    if (!IsBeingRestored(record) || ++copies > 1) continue;
    evidence = absl::StrCat(", such as '", record.name, "' in vhost '", record.vhost, "' (",
                            record.user, "). ");
  }
  if (copies == 0 && seen.restores.empty()) return FindHeldMessages(seen, found);
  if (copies > 0) evidence = "Clients wait for " + CountText(copies, "queue") + evidence;
  if (!seen.restores.empty()) {
    const cluster::UnfinishedRestore& first = seen.restores.front();
    absl::StrAppend(&evidence, "A restore",
                    first.vhost.empty() ? "" : " with --vhost " + ShellWord(first.vhost),
                    first.queue.empty() ? "" : " of queue " + ShellWord(first.queue),
                    first.time.empty() ? " has only begun to read its backup. "
                                       : " from --time " + first.time + " has not ended. ");
  }
  found->push_back(
      {.object = ClusterOf(seen),
       .summary = "A restore has not finished",
       .evidence = evidence + "Messages for the queues that it lacks are not confirmed.",
       .next_step = "If `warrenctl restore` still runs, wait. Otherwise repeat it with the same "
                    "--time, or give it up with `warrenctl restore --abort`."});
}

}  // namespace warren::operations
