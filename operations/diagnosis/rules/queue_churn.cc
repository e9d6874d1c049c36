// Clients create and delete many queues.
#include <algorithm>

#include "absl/strings/str_format.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindQueueChurn(const Observation& seen, Findings* found) {
  constexpr uint64_t kQueuesPerSecond = 5;
  double rate = 0;  // All nodes see the same deletions.
  for (const reports::Recent* const node : seen.Reports()) {
    if (node->seconds() > 0 &&
        IsSteady(node->queues_deleted(), kQueuesPerSecond * node->seconds() / 2))
      rate = std::max(rate, static_cast<double>(Total(node->queues_deleted())) / node->seconds());
  }
  if (rate == 0) return;
  found->push_back(
      {.object = ClusterOf(seen),
       .summary = "Clients create and delete many queues",
       .evidence = absl::StrFormat(
           "%.0f queues are deleted each second. All nodes must store each change.", rate),
       .next_step = "Let the clients keep their queues. For replies, they can use "
                    "`amq.rabbitmq.reply-to`."});
}

}  // namespace warren::operations
