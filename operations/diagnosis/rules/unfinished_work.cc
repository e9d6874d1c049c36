// Consumers get messages, but their work does not finish.
#include <optional>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

using queue::Departure;

std::optional<Finding> JudgeRedeliveries(const ObservedQueue& queue, const QueueOutcome& outcome) {
  const uint64_t delivered = Total(queue.traffic.delivered());
  const uint64_t finished = Total(outcome.Finished());
  const reports::Increase& again = queue.traffic.redelivered();
  if (!IsSteady(again, 2) || 2 * Total(again) < delivered || 5 * finished > delivered)
    return std::nullopt;
  return Finding{.summary = "Messages are delivered again and again, but few are acknowledged",
                 .evidence = absl::StrCat("Of ", delivered, " recent deliveries, ", Total(again),
                                          " were repetitions; ", finished, " were acknowledged."),
                 .next_step =
                     "The consumers requeue the messages, crash, or lose their connections before "
                     "they acknowledge. Their logs should show why.",
                 .weight = static_cast<double>(Total(again))};
}

// A retry loop rejects many messages, but then acknowledges them. A delay queue has no consumer.
std::optional<Finding> JudgeDeadLetters(const QueueOutcome& outcome, bool has_consumers) {
  constexpr double kMost = 0.8;
  constexpr double kMany = 0.25;
  if (!IsSteady(outcome.DeadLettered(), 2)) return std::nullopt;
  for (const Departure way : {Departure::kRejected, Departure::kExpired, Departure::kMaxLength}) {
    const bool is_rejected = way == Departure::kRejected;
    const double share = outcome.Share(way);
    const bool is_much = share >= (way == Departure::kExpired ? 2 * kMany : kMost) ||
                         (share >= kMany && outcome.HasRisen(way));
    if (!is_much || !IsSteady(outcome.Left({way}), 2) || (!is_rejected && !has_consumers)) continue;
    const uint64_t messages = Total(outcome.Left({way}));
    return Finding{
        .summary = is_rejected ? "Consumers reject many messages"
                               : "Many messages are dead-lettered before a consumer gets them",
        .evidence = absl::StrCat(CountText(messages, "message"), " have recently ",
                                 is_rejected                  ? "been rejected. "
                                 : way == Departure::kExpired ? "expired. "
                                                              : "exceeded the length limit. ",
                                 ShareText(outcome, way)),
        .next_step = is_rejected ? "The consumers' logs should show why they fail."
                                 : "Make the consumers faster, or raise the queue's limit.",
        .weight = static_cast<double>(messages)};
  }
  return std::nullopt;
}

std::optional<Finding> JudgeRepeatedFailures(const ObservedQueue& queue, const Recurrence& event) {
  if (event.topic.kind == broker::Recurrences::kRetryRing && event.ActiveIntervals() >= 2) {
    return Finding{
        .summary = "Messages circle through a retry loop without end",
        .evidence = absl::StrCat("A message has died in this queue ", event.example,
                                 " times, and has returned each time."),
        .next_step =
            "The consumer should read the count in the header x-death, and give up after "
            "some attempts: publish the message to a parking queue, then acknowledge it.",
        .weight = static_cast<double>(event.Total())};
  }
  // Without a dead-letter exchange, the messages are discarded, which has a rule of its own.
  if (event.topic.kind != broker::Recurrences::kPoison || !queue.record->dead_letter.enabled)
    return std::nullopt;
  return Finding{
      .summary = "Poison messages reach the delivery limit",
      .evidence = absl::StrCat(RecurrenceText(event, "message"),
                               " failed in each of their deliveries, and were dead-lettered."),
      .next_step =
          "The consumer's log should show why it fails on them. When that is "
          "repaired, `warrenctl redrive` returns them.",
      .weight = static_cast<double>(event.Total())};
}

}  // namespace

void FindUnfinishedWork(const Observation& seen, Findings* found) {
  std::map<const ObservedQueue*, Finding> by_queue;
  for (const Recurrence& each : seen.recurrences) {
    const ObservedQueue* const queue = seen.FindQueue(each.topic.vhost, each.topic.subject);
    if (queue == nullptr || each.SinceLast() > kRecurrenceLasts) continue;
    if (auto finding = JudgeRepeatedFailures(*queue, each)) by_queue[queue] = *std::move(finding);
  }
  for (const ObservedQueue& queue : seen.queues) {
    if (!queue.outcome || queue.is_link_source || by_queue.contains(&queue)) continue;
    std::optional<Finding> finding = JudgeRedeliveries(queue, *queue.outcome);
    if (!finding) finding = JudgeDeadLetters(*queue.outcome, Total(queue.outcome->Finished()) > 0);
    if (finding) by_queue[&queue] = *std::move(finding);
  }
  for (auto& [queue, finding] : by_queue) {
    finding.object = ObjectOf(*queue);
    found->push_back(std::move(finding));
  }
}

}  // namespace warren::operations
