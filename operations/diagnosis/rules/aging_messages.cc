// The oldest message of a queue keeps getting older.
#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"
#include "operations/status/recent.h"

namespace warren::operations {
namespace {

constexpr absl::Duration kOld = absl::Seconds(60);
constexpr uint64_t kFinishedMin = 5;  // In each half of the period.

// One long job among short ones is usual. A number of them that rises all the time is not.
std::optional<Finding> JudgeUnacknowledged(const QueueOutcome& outcome) {
  constexpr absl::Duration kLongJob = absl::Minutes(10);
  const absl::Duration age = absl::Seconds(outcome.report.oldest_unacknowledged_seconds());
  if (age < kOld || !IsSteady(outcome.Finished(), kFinishedMin)) return std::nullopt;
  const std::array<uint64_t, 4> lows = LowsOf(SpanOf(outcome.report.unacknowledged()));
  // A single step is the start of another long job.
  const bool rises = std::ranges::is_sorted(lows) && lows[0] < lows[2] && lows[1] < lows[3] &&
                     lows[3] - lows[0] > 1;
  if (!rises && age < kLongJob) return std::nullopt;
  return Finding{
      .severity = rises ? Severity::kWarning : Severity::kInfo,
      .summary = "Some messages are never acknowledged",
      .evidence =
          absl::StrCat("The oldest of at least ", lows[3],
                       " unacknowledged messages was delivered ", TimeText(age), " ago, while ",
                       Total(outcome.Finished()), " others were acknowledged recently."),
      .next_step =
          "Look for a path in the consumer that neither acknowledges nor rejects, such as "
          "an exception. The consumer stops when such messages fill its prefetch limit.",
      .weight = absl::ToDoubleSeconds(age)};
}

// A backlog that shrinks has an old head too.
std::optional<Finding> JudgeReady(const ObservedQueue& queue, const QueueOutcome& outcome) {
  if (!queue.state || queue.state->consumers() == 0 || queue.ready() == 0) return std::nullopt;
  const absl::Duration age = absl::Seconds(queue.state->oldest_seconds());
  const bool stands = absl::Seconds(outcome.report.oldest_growth_seconds()) >= 0.9 * kRecentPeriod;
  if (age < kOld || !stands || queue.ready() < queue.state->ready(0)) return std::nullopt;
  const bool others_pass = IsSteady(outcome.Finished(), kFinishedMin);
  const bool is_idle =
      Total(outcome.Finished()) == 0 && std::ranges::count(outcome.report.unacknowledged(), 0u) ==
                                            outcome.report.unacknowledged_size();
  if (!others_pass && !is_idle) return std::nullopt;
  return Finding{
      .summary = "The oldest message keeps getting older, although the queue has consumers",
      .evidence = absl::StrCat("It has waited for ", TimeText(age), ". ", queue.ready(),
                               " messages are ready; ", Total(outcome.Finished()),
                               " were consumed recently."),
      .next_step = others_pass ? "Messages with a higher priority may pass it all the time. Add "
                                 "consumers, or give the waiting messages a queue of their own."
                               : "The consumers take no messages. They may not read their sockets, "
                                 "another queue may fill the prefetch limit of their channel, or "
                                 "their links of AMQP 1.0 may have no credit.",
      .weight = absl::ToDoubleSeconds(age)};
}

std::optional<Finding> JudgeKeptLetters(const ObservedQueue& queue, const QueueOutcome& outcome) {
  const std::array<uint64_t, 4> lows = LowsOf(SpanOf(outcome.report.dead_letters()));
  // Letters that wait for a quota have a rule of their own.
  if (std::ranges::min(lows) == 0 || Total(outcome.DeadLettered()) > 0 ||
      queue.record->name.starts_with("amq.dead-letters-"))
    return std::nullopt;
  return Finding{
      .summary = "Dead letters cannot leave their queue",
      .evidence = absl::StrCat("At least ", CountText(lows[3], "dead letter"),
                               " wait for a target that accepts them."),
      .next_step = absl::StrCat("Check that the exchange '", queue.record->dead_letter.exchange,
                                "' exists, and routes them to an available queue with room."),
      .weight = static_cast<double>(lows[3])};
}

}  // namespace

void FindAgingMessages(const Observation& seen, Findings* found) {
  if (!seen.IsActiveSite()) return;
  for (const ObservedQueue& queue : seen.queues) {
    if (!queue.outcome || queue.is_link_source ||
        queue.record->arguments.Find("x-internal-purpose"))
      continue;
    std::optional<Finding> finding = JudgeKeptLetters(queue, *queue.outcome);
    if (!finding) finding = JudgeUnacknowledged(*queue.outcome);
    if (!finding) finding = JudgeReady(queue, *queue.outcome);
    if (finding) found->emplace_back(*std::move(finding)).object = ObjectOf(queue);
  }
}

}  // namespace warren::operations
