// The same messages are delivered again and again.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindRequeueLoop(const Observation& seen, Findings* found) {
  constexpr uint64_t kDeliveriesMin = 5;  // In each half of the period.
  for (const ObservedQueue& queue : seen.queues) {
    const reports::Increase& looping = queue.traffic.looping();
    if (!IsSteady(looping, kDeliveriesMin)) continue;
    found->push_back(
        {.object = ObjectOf(queue),
         .summary = "A message is requeued in a loop",
         .evidence =
             absl::StrCat("There were ", Total(looping),
                          " recent deliveries of messages that had been delivered at least ",
                          broker::QueueTraffic::kManyDeliveries, " times before."),
         .next_step = absl::StrCat(
             "The consumer's log should show why it fails. It must reject such a message without "
             "requeueing",
             queue.record->dead_letter.enabled
                 ? ", so that the message is dead-lettered."
                 : ". Give the queue a dead-letter exchange first, or the message is deleted."),
         .weight = static_cast<double>(Total(looping))});
  }
}

}  // namespace warren::operations
