// Messages of a stream or a queue were damaged on all its replicas.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindLostMessages(const Observation& seen, Findings* found) {
  for (const reports::Recent* const node : seen.Reports()) {
    for (const reports::Recent::Lost& lost : node->lost()) {
      const auto queue = std::ranges::find_if(seen.queues, [&lost](const ObservedQueue& each) {
        return each.record->group.value() == lost.group();
      });
      if (queue == seen.queues.end()) continue;
      if (lost.is_of_queue()) {
        found->push_back(
            {.object = ObjectOf(*queue),
             .summary = "A queue has lost entries of its log",
             .evidence = "They were damaged, and no replica had an intact copy. Their messages are "
                         "missing, unless they had been consumed.",
             .next_step = "Check the disks of its replicas. Publish the messages again, or restore "
                          "them from an earlier backup. `warrenctl balance` lists all such queues. "
                          "The finding ends after a day."});
        continue;
      }
      found->push_back(
          {.object = ObjectOf(*queue),
           .summary = "A stream has lost messages",
           .evidence = absl::StrCat("No replica has an intact copy of ",
                                    CountText(lost.messages(), "message"), " between the offsets ",
                                    lost.first_offset(), " and ", lost.last_offset(),
                                    ". Consumers skip them."),
           .next_step =
               "Check the disks of its replicas. Publish the messages again, or read them from a "
               "backup. The finding ends when retention has passed these offsets."});
    }
  }
}

}  // namespace warren::operations
