// The other rules cannot see a running node, so the absence of their findings proves nothing.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindMissingData(const Observation& seen, Findings* found) {
  for (const auto& [id, node] : seen.nodes) {
    if (!node.is_up || (node.recent && node.recent->seconds() > 0)) continue;
    Finding finding{.object = {.type = "node", .name = node.name}};
    if (!node.recent) {
      if (node.IsRestarting()) finding.severity = Severity::kInfo;
      finding.summary = "A node did not answer, so its problems are unknown";
      finding.evidence =
          "It sends heartbeats, but no report. It is overloaded, is starting or stopping, or has "
          "an older version.";
      finding.next_step =
          "Try again. If it stays silent, run `warrenctl check_threads` on that node.";
    } else if (!node.recent->takes_samples()) {
      finding.summary = "A node takes no samples, so most of its problems are unknown";
      finding.evidence = "Its configuration disables statistics.";
      finding.next_step =
          "Remove `management_agent.disable_metrics_collector` from its configuration.";
    } else {
      finding.severity = Severity::kInfo;
      finding.summary = "A node has too few samples, so most of its problems are not known yet";
      finding.evidence =
          absl::StrCat("It has run for ", TimeText(absl::Seconds(node.recent->uptime_seconds())),
                       ". The rules need the samples of 40 s.");
      finding.next_step = "Ask again in a minute.";
    }
    found->push_back(std::move(finding));
  }
}

}  // namespace warren::operations
