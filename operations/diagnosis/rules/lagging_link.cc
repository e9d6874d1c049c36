// A shovel or a federation link runs, but its backlog is old or grows.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindLaggingLink(const Observation& seen, Findings* found) {
  constexpr double kLagSecondsMin = 60;
  for (const reports::Recent* const node : seen.Reports()) {
    for (const reports::Recent::Link& link : node->links()) {
      if (link.is_paused() || link.seconds_down() > 0 || link.backlog().empty()) continue;
      const uint64_t backlog = *link.backlog().rbegin();
      // The estimate of the lag is high for a moment when a burst reaches an idle link.
      const bool is_late =
          link.lag_seconds() >= kLagSecondsMin && LowsOf(SpanOf(link.backlog()))[1] > 0;
      if (backlog == 0 || (!is_late && !Grows(SpanOf(link.backlog())))) continue;
      const double rate =
          static_cast<double>(Total(link.forwarded())) / std::max(node->seconds(), 1U);
      found->push_back(
          {.object = ObjectOf(link),
           .summary = link.component() == "shovel" ? "A shovel falls behind"
                                                   : "A federation link falls behind",
           .evidence = absl::StrCat("Its backlog is ", CountText(backlog, "message"),
                                    ", and it moves ", RateText(rate), ".",
                                    link.has_lag_seconds() && rate > 0
                                        ? " A new message will wait about " +
                                              TimeText(absl::Seconds(link.lag_seconds())) + "."
                                        : "",
                                    link.error().empty() ? "" : " It reports: " + link.error()),
           .next_step =
               rate == 0
                   ? "Check whether its destination is blocked or full."
                   : "Check its rate limit, its prefetch and the network between the brokers.",
           .weight = static_cast<double>(backlog)});
    }
  }
}

}  // namespace warren::operations
