// Messages wait in a queue that no client reads.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"
#include "operations/status/recent.h"

namespace warren::operations {

void FindNoConsumer(const Observation& seen, Findings* found) {
  if (!seen.IsActiveSite()) return;
  for (const ObservedQueue& queue : seen.queues) {
    if (queue.ready() == 0 || queue.state->consumers() > 0 || IsMeantToWait(queue)) continue;
    if (Total(queue.traffic.got()) > 0) continue;  // A client polls it with basic.get.
    const reports::Recent::Queue& state = *queue.state;
    const bool had_consumer = state.has_seconds_without_consumer();
    const absl::Duration without = absl::Seconds(state.seconds_without_consumer());
    const absl::Duration oldest = absl::Seconds(state.oldest_seconds());
    // With a TTL or a length limit, the oldest message can stay young.
    const bool has_waited = oldest >= kRecentPeriod || LowsOf(SpanOf(state.ready()))[0] > 0;
    if (!has_waited || (had_consumer && without < kBriefAbsence)) continue;
    // A client may drain the queue at intervals. At first, these are unknown.
    constexpr absl::Duration kFirstInterval = absl::Seconds(90);
    const bool may_return =
        had_consumer ? without < 2 * absl::Seconds(state.usual_seconds_without_consumer())
                     : oldest >= kBriefAbsence && oldest < kFirstInterval &&
                           !queue.record->config.message_ttl && !queue.record->config.max_length &&
                           !queue.record->config.max_length_bytes;
    found->push_back(
        {.severity = may_return ? Severity::kInfo : Severity::kWarning,
         .object = ObjectOf(queue),
         .summary = "A queue has messages, but no consumer",
         .evidence = absl::StrCat(
             "It has ", CountText(queue.ready(), "ready message"), "; the oldest has waited for ",
             TimeText(oldest), ".",
             had_consumer ? " Its last consumer was seen " + TimeText(without) + " ago." : ""),
         .next_step = "Start the application that consumes from it. If no application needs these "
                      "messages, remove the queue's bindings or limit its length.",
         .weight = static_cast<double>(queue.ready())});
  }
}

}  // namespace warren::operations
