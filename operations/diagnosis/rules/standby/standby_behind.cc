// The standby does not follow the active site.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

const char* NextStepFor(const api::StandbyStatus& status) {
  if (status.peer_role() == "replaced")
    return "Run `warrenctl standby rejoin TARGET` at the other site.";
  if (status.state() == "disconnected") {
    return "Start the other site, or repair the network. `warrenctl standby status` shows the "
           "addresses. If the active site is lost, run `warrenctl standby promote` at the standby.";
  }
  if (status.state() == "incomplete")
    return "`warrenctl standby status` lists the queues. Run `warrenctl doctor` at both sites.";
  return "Watch the lag with `warrenctl standby status`. If it does not shrink, check the "
         "bandwidth between the sites, and run `warrenctl doctor` at the standby.";
}

bool HasWaitingConfirms(const Observation& seen) {
  return seen.standby.role() == "active" && seen.standby.state() == "disconnected" &&
         std::ranges::any_of(seen.queues, [](const ObservedQueue& queue) {
           return queue.record->standby_mode == cluster::StandbyMode::kBoth;
         });
}

}  // namespace

void FindStandbyBehind(const Observation& seen, Findings* found) {
  const api::StandbyStatus& status = seen.standby;
  if (!status.has_epoch() && status.problem().empty()) return;
  if (status.is_healthy() || status.role() == "replaced") return;
  Finding finding{
      .object = ClusterOf(seen),
      .summary = "The standby does not follow",
      .evidence = absl::StrCat(status.summary(),
                               status.problem().empty() ? "" : " The problem: ", status.problem()),
      .next_step = NextStepFor(status)};
  if (!status.incomplete_queues().empty()) {
    finding.evidence = absl::StrCat(
        "A failover can lose messages that have moved to an incomplete queue, and repeat others "
        "that were consumed before the cut. ",
        finding.evidence);
  }
  if (!status.has_epoch()) {
    finding.summary = "The cluster is meant to be paired, but is not";
    finding.next_step =
        "Remove the cause, or the setting `warren.standby.first_role` if it is set.";
  } else if (status.state() == "switching_over" || status.state() == "promoting") {
    finding.summary = "The role of this site is changing";
    finding.next_step = "Wait. If it does not end, read the logs of the nodes of both sites.";
  } else if (status.runs_alone()) {
    finding.summary = "This site runs without a standby after a failover";
    finding.evidence = absl::StrCat(
        "The policies standby-confirm and standby-max-lag are not in force. ", finding.evidence);
    if (status.peer_role() != "standby") {
      finding.next_step =
          "When the other site is back, run `warrenctl standby rejoin TARGET` there. If it is lost "
          "for good, run `warrenctl standby allow` for a new one.";
    }
  } else if (HasWaitingConfirms(seen)) {
    finding.severity = Severity::kCritical;
    finding.summary = "Confirms wait for a standby that does not follow";
    finding.next_step =
        "Start the standby, or repair the network. To continue without it, remove "
        "`standby-confirm: "
        "both` from the policies, or run `warrenctl standby stop`.";
  }
  found->push_back(std::move(finding));
}

}  // namespace warren::operations
