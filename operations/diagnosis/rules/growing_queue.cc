// The backlog of a queue grows steadily.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

constexpr double kWaitSecondsMin = 2;  // A busy queue can grow by thousands without a delay.

// The side that has changed explains at least half of the growth.
void NameTheCause(const reports::Flow& flow, Finding* finding) {
  finding->summary = "A queue grows";
  finding->next_step = "Add consumers, or find out what slows them down.";
  if (!flow.has_now()) return;
  const reports::Flow::Rates& now = flow.now();
  absl::StrAppend(&finding->evidence, " Published: ", RateText(now.published()),
                  ", consumed: ", RateText(now.consumed()), ".");
  const reports::Flow::Rates& before = flow.before();
  if (before.published() == 0 && before.consumed() == 0) return;
  absl::StrAppend(&finding->evidence, " Earlier: ", RateText(before.published()), " published, ",
                  RateText(before.consumed()), " consumed.");
  const double more_published = now.published() - before.published();
  const double less_consumed = before.consumed() - now.consumed();
  if (2 * std::max(more_published, less_consumed) < now.published() - now.consumed()) return;
  if (more_published > less_consumed) {
    finding->summary = "A queue grows because more is published";
    finding->next_step =
        "Add consumers, or find the publisher that has become faster on the page Channels of the "
        "web UI.";
  } else {
    finding->summary = "A queue grows because less is consumed";
    finding->next_step = absl::StrCat(
        "Find the consumers that have left or become slower: ",
        CommandText(finding->object.vhost,
                    "list_consumers queue_name consumer_tag ack_rate last_ack_seconds"),
        ".");
  }
}

// A consumer without a prefetch limit keeps the queue empty, however slow it is.
void FindHeldMessages(const ObservedQueue& queue, Findings* found) {
  if (!queue.state || queue.record->traits().keeps_delivered) return;
  const std::span<const uint64_t> held = SpanOf(queue.state->held());
  if (!Grows(held) || Grows(SpanOf(queue.state->ready()))) return;
  // A consumer that acknowledges in batches holds as many before each of them.
  constexpr uint64_t kBeyondUsual = 100;
  if (held.back() < queue.state->held_before() + kBeyondUsual) return;
  found->push_back(
      {.object = ObjectOf(queue),
       .summary = "Messages pile up that are neither ready nor finished",
       .evidence = absl::StrCat(
           "Their number has grown from ", held.front(), " to ", held.back(),
           ". They are unacknowledged, or wait for a retry or for their dead-letter target."),
       .next_step = absl::StrCat(
           CommandText(queue.record->vhost,
                       "list_consumers queue_name prefetch_count messages_unacknowledged"),
           " shows whether consumers hold them; these need a prefetch limit. Otherwise check the "
           "dead-letter exchange."),
       .weight = static_cast<double>(held.back())});
}

}  // namespace

void FindGrowingQueue(const Observation& seen, Findings* found) {
  if (!seen.IsActiveSite()) return;
  for (const ObservedQueue& queue : seen.queues) {
    FindHeldMessages(queue, found);
    if (!queue.state || queue.record->traits().keeps_delivered ||
        !Grows(SpanOf(queue.state->ready())))
      continue;
    const reports::Recent::Queue& state = *queue.state;
    const uint64_t growth = queue.ready() - std::min(queue.ready(), state.ready(0));
    Finding finding{.object = ObjectOf(queue),
                    .evidence = absl::StrCat("It has grown from ", state.ready(0), " to ",
                                             CountText(queue.ready(), "ready message"),
                                             "; the oldest has waited for ",
                                             TimeText(absl::Seconds(state.oldest_seconds())), "."),
                    .weight = static_cast<double>(growth)};
    const bool is_read = state.consumers() > 0 || Total(queue.traffic.got()) > 0;
    const bool has_dead_letters = state.head() == reports::Recent::Queue::HEAD_DEAD_LETTER ||
                                  state.head() == reports::Recent::Queue::HEAD_EXPIRED;
    if (!is_read && has_dead_letters && IsMeantToWait(queue)) {
      finding.severity = Severity::kInfo;
      finding.summary = "A dead-letter queue grows";
      finding.next_step = absl::StrCat(
          CommandText(queue.record->vhost, "list_dead_letters " + ShellWord(queue.record->name)),
          " shows where the messages come from, and why.");
    } else if (is_read && state.oldest_seconds() >= kWaitSecondsMin && !IsMeantToWait(queue)) {
      NameTheCause(queue.flow, &finding);
    } else {
      continue;
    }
    found->push_back(std::move(finding));
  }
}

}  // namespace warren::operations
