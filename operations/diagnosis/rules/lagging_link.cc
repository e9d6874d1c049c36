// A shovel or a federation link runs, but its backlog is old or grows, or it keeps having an error.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

bool FallsBehind(const reports::Recent::Link& link) {
  constexpr double kLagSecondsMin = 60;
  if (link.backlog().empty() || *link.backlog().rbegin() == 0) return false;
  // The estimate of the lag is high for a moment when a burst reaches an idle link.
  const bool is_late =
      link.lag_seconds() >= kLagSecondsMin && LowsOf(SpanOf(link.backlog()))[1] > 0;
  return is_late || Grows(SpanOf(link.backlog()));
}

void AddLinkBehind(const reports::Recent& node, const reports::Recent::Link& link,
                   Findings* found) {
  const uint64_t backlog = *link.backlog().rbegin();
  const double rate = static_cast<double>(Total(link.forwarded())) / std::max(node.seconds(), 1U);
  found->push_back(
      {.object = ObjectOf(link),
       .summary = link.component() == "shovel" ? "A shovel falls behind"
                                               : "A federation link falls behind",
       .evidence = absl::StrCat("Its backlog is ", CountText(backlog, "message"), ", and it moves ",
                                RateText(rate), ".",
                                link.has_lag_seconds() && rate > 0
                                    ? " A new message will wait about " +
                                          TimeText(absl::Seconds(link.lag_seconds())) + "."
                                    : "",
                                link.error().empty() ? "" : " It reports: " + link.error()),
       .next_step = rate == 0
                        ? "Check whether its destination is blocked or full."
                        : "Check its rate limit, its prefetch and the network between the brokers.",
       .weight = static_cast<double>(backlog)});
}

void AddStalledLink(const reports::Recent::Link& link, Findings* found) {
  const bool is_shovel = link.component() == "shovel";
  found->push_back(
      {.object = ObjectOf(link),
       .summary = is_shovel ? "A shovel runs, but has an error"
                            : "A federation link runs, but has an error",
       .evidence = absl::StrCat("For at least ", TimeText(absl::Seconds(link.seconds_stalled())),
                                ", it has reported: ", link.error()),
       .next_step = absl::StrCat("Some of its messages may not arrive. ",
                                 CommandText("", is_shovel ? "shovel_status" : "federation_status"),
                                 " shows the details.")});
}

}  // namespace

void FindLaggingLink(const Observation& seen, Findings* found) {
  for (const reports::Recent* const node : seen.Reports()) {
    for (const reports::Recent::Link& link : node->links()) {
      if (link.is_paused() || link.seconds_down() > 0) continue;
      if (FallsBehind(link)) {
        AddLinkBehind(*node, link, found);
      } else if (absl::Seconds(link.seconds_stalled()) >= kBriefAbsence) {
        AddStalledLink(link, found);
      }
    }
  }
}

}  // namespace warren::operations
