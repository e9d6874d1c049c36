// No command copies a stream that is being migrated.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindUncopiedStream(const Observation& seen, Findings* found) {
  // `migrate follow` stores the time once a minute, by the clock of its own machine.
  constexpr absl::Duration kCopyAgeMax = absl::Minutes(5);
  if (!seen.IsActiveSite()) return;
  for (const ObservedQueue& queue : seen.queues) {
    if (!queue.copied_at || seen.time - *queue.copied_at < kCopyAgeMax) continue;
    found->push_back(
        {.object = ObjectOf(queue),
         .summary = "A stream that is being migrated is not copied",
         .evidence =
             absl::StrCat("Its last copy was about ", TimeText(seen.time - *queue.copied_at),
                          " ago. Consumers that have moved get no newer messages, and "
                          "retention can delete these before they are copied."),
         .next_step = absl::StrCat("Keep ", CommandText(queue.record->vhost, "migrate follow"),
                                   " running until the migration ends.")});
  }
}

}  // namespace warren::operations
