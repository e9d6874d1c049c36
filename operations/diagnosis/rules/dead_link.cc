// A shovel or a federation link does not run, or fails again and again without moving a message.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindDeadLink(const Observation& seen, Findings* found) {
  for (const reports::Recent* const node : seen.Reports()) {
    for (const reports::Recent::Link& link : node->links()) {
      const absl::Duration down = absl::Seconds(link.seconds_down());
      const bool keeps_failing = IsSteady(link.failures()) && Total(link.forwarded()) == 0;
      if (link.is_paused() || (down < kBriefAbsence && !keeps_failing)) continue;
      const bool is_shovel = link.component() == "shovel";
      found->push_back(
          {.object = ObjectOf(link),
           .summary = is_shovel ? "A shovel does not run" : "A federation link does not run",
           .evidence = absl::StrCat(
               down >= kBriefAbsence
                   ? "It has been down for at least " + TimeText(down)
                   : "It has recently failed " + CountText(Total(link.failures()), "time"),
               " on ", node->node(), link.error().empty() ? "." : ": " + link.error()),
           .next_step =
               absl::StrCat("Check its URIs, its credentials and the other broker. ",
                            CommandText("", is_shovel ? "shovel_status" : "federation_status"),
                            " shows the details."),
           .weight = static_cast<double>(link.seconds_down())});
    }
  }
}

}  // namespace warren::operations
