// The same messages are delivered again and again.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindRequeueLoop(const Observation& seen, Findings* found) {
  constexpr uint64_t kDeliveriesMin = 5;  // In each half of the period.
  for (const ObservedQueue& queue : seen.queues) {
    const reports::Increase& looping = queue.traffic.looping();
    if (!IsSteady(looping, kDeliveriesMin)) continue;
    const cluster::Queue& record = *queue.record;
    found->push_back(
        {.object = ObjectOf(queue),
         .summary = "A message is requeued in a loop",
         .evidence =
             absl::StrCat("There were ", Total(looping),
                          " recent deliveries of messages that had been delivered at least ",
                          broker::QueueTraffic::kManyDeliveries, " times before."),
         .next_step = absl::StrCat(
             CommandText(record.vhost, "peek " + ShellWord(record.name) + " 1"),
             " probably shows the message. Let the consumer reject it without requeueing",
             record.dead_letter.enabled
                 ? ", so that it is dead-lettered."
                 : ", after you have given the queue a dead-letter exchange."),
         .weight = static_cast<double>(Total(looping))});
  }
}

}  // namespace warren::operations
