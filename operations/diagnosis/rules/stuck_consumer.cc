// A consumer holds messages, and has settled none for much longer than it usually takes. Or a
// consumer of AMQP 1.0 gives no credit while messages wait.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"
#include "operations/statistics/samples.h"

namespace warren::operations {
namespace {

// The nodes report only consumers that have been silent for kRecentPeriod. A single long job is
// usual, so it gets more time unless other messages wait.
bool IsStuck(const reports::Consumer& consumer, const ObservedQueue& queue) {
  constexpr double kLongJobSeconds = 300;
  const bool do_others_wait = queue.ready() > 0 || consumer.row().messages_unacknowledged() > 1;
  return consumer.silence_seconds() > 0 &&
         consumer.silence_seconds() >= 3 * consumer.longest_silence_seconds() &&
         (do_others_wait || consumer.silence_seconds() >= kLongJobSeconds);
}

// Other consumers may take the messages, so these must have waited as long.
void FindWithoutCredit(const ObservedQueue& queue, Findings* found) {
  const auto worst = std::ranges::max_element(queue.silent_consumers, {},
                                              &reports::Consumer::without_credit_seconds);
  if (worst == queue.silent_consumers.end() || worst->without_credit_seconds() == 0 ||
      queue.ready() == 0 || absl::Seconds(queue.state->oldest_seconds()) < kRecentPeriod)
    return;
  found->push_back(
      {.object = ObjectOf(queue),
       .summary = "A consumer gives no credit while messages wait",
       .evidence = absl::StrCat("The link with the handle ", worst->row().consumer_tag(),
                                " of user '", worst->channel().row().user(), "' on ",
                                worst->channel().connection_name(), " has had no credit for ",
                                TimeText(absl::Seconds(worst->without_credit_seconds())),
                                ". Ready in the queue: ", queue.ready(), "."),
       .next_step = "In AMQP 1.0, settling a message gives no credit back. Let the application "
                    "give credit again, "
                    "or set a credit window in its client library.",
       .weight = worst->without_credit_seconds()});
}

}  // namespace

void FindStuckConsumer(const Observation& seen, Findings* found) {
  for (const ObservedQueue& queue : seen.queues) {
    // Consumers of streams acknowledge only for credit. Links have rules of their own.
    if (queue.record->traits().keeps_delivered || queue.is_link_source ||
        queue.record->arguments.Find("x-internal-purpose"))
      continue;
    const reports::Consumer* worst = nullptr;
    uint64_t stuck = 0;
    for (const reports::Consumer& consumer : queue.silent_consumers) {
      if (!IsStuck(consumer, queue)) continue;
      ++stuck;
      if (worst == nullptr || consumer.silence_seconds() > worst->silence_seconds())
        worst = &consumer;
    }
    if (worst == nullptr) FindWithoutCredit(queue, found);
    if (worst == nullptr) continue;
    const api::Consumer& row = worst->row();
    found->push_back(
        {.object = ObjectOf(queue),
         .summary = "A consumer has stopped acknowledging",
         .evidence = absl::StrCat(
             "The consumer '", row.consumer_tag(), "' of user '", worst->channel().row().user(),
             "' on ", worst->channel().connection_name(), " holds ",
             CountText(row.messages_unacknowledged(), "message"), " and has acknowledged none for ",
             TimeText(absl::Seconds(worst->silence_seconds())), ".",
             queue.ready() == 0 ? "" : absl::StrCat(" Ready in the queue: ", queue.ready(), "."),
             stuck == 1 ? ""
                        : absl::StrCat(" In all, ", stuck, " consumers of the queue are stuck.")),
         .next_step = absl::StrCat(
             "Find out what that application waits for. ",
             queue.record->auto_delete
                 ? "The queue is auto-delete: start another consumer before you end this one, or "
                   "its messages are deleted."
                 : "If it hangs, give its messages to other consumers: " +
                       CommandText(queue.record->vhost, "cancel_consumer " +
                                                            ShellWord(row.channel_pid()) + " " +
                                                            ShellWord(row.consumer_tag())) +
                       "."),
         .weight = worst->silence_seconds(),
         .for_monitors = worst->client_name().empty()
                             ? ""
                             : " Its connection is '" + worst->client_name() + "'."});
  }
}

}  // namespace warren::operations
