// The other site has become active, and this one is not its standby.
#include <string>

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindReplacedSite(const Observation& seen, Findings* found) {
  if (seen.standby.role() != "replaced") return;
  const std::string problem =
      seen.standby.problem().empty() ? "" : " The problem: " + seen.standby.problem();
  if (seen.standby.state() == "handed_over") {
    found->push_back(
        {.severity = Severity::kCritical,
         .object = ClusterOf(seen),
         .summary = "A switchover has not ended",
         .evidence = seen.standby.summary() + problem,
         .next_step = "Connect the sites again; the switchover then ends by itself. Otherwise run "
                      "`warrenctl standby status` at the other site. If that site is not active, "
                      "run `warrenctl standby promote --force` at one of the two."});
    return;
  }
  found->push_back(
      {.severity = Severity::kCritical,
       .object = ClusterOf(seen),
       .summary = "This site was replaced by its standby",
       .evidence = "It refuses clients and does not follow the other site. It may have "
                   "messages that the other site lacks." +
                   problem,
       .next_step = "Run `warrenctl standby rejoin TARGET`. It saves these messages, "
                    "and makes this site the standby."});
}

}  // namespace warren::operations
