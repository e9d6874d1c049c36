// A node cannot be reached, or refuses clients.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"
#include "operations/status/health.h"

namespace warren::operations {

void FindNodeDown(const Observation& seen, Findings* found) {
  const bool serves_clients = std::ranges::any_of(
      seen.Reports(), [](const reports::Recent* node) { return node->why_not_ready().empty(); });
  const bool is_superseded = std::ranges::any_of(
      seen.Reports(), [](const reports::Recent* node) { return !node->why_superseded().empty(); });
  if (is_superseded) return;  // The rule second_cluster has the right advice.
  for (const auto& [id, node] : seen.nodes) {
    Finding finding{.severity = node.IsRestarting() ? Severity::kInfo : Severity::kWarning,
                    .object = {.type = "node", .name = node.name}};
    if (!node.is_up) {
      finding.summary = "A node is down, or cannot be reached";
      finding.evidence = absl::StrCat(seen.nodes.at(seen.self).name, " has not heard from it",
                                      node.unchanged_for == absl::InfiniteDuration()
                                          ? ""
                                          : " for at least " + TimeText(node.unchanged_for),
                                      ".");
      finding.next_step = "Start it, or repair the network. If it is lost for good, replace it.";
    } else if (!node.recent || node.recent->why_not_ready().empty() || !seen.HasMajority() ||
               node.stalled_seconds > 0) {
      continue;
    } else if (node.recent->is_drained()) {
      finding.severity = serves_clients ? Severity::kInfo : Severity::kCritical;
      finding.summary = "A node is in maintenance mode";
      finding.evidence = "It refuses clients and leads no queues.";
      finding.next_step = "After the maintenance, run `warrenctl revive` on that node.";
    } else {
      if (node.recent->why_not_ready() == kWhyStopping) finding.severity = Severity::kInfo;
      if (!serves_clients) finding.severity = Severity::kCritical;
      finding.summary = "A node does not serve clients";
      finding.evidence = absl::StrCat("The reason: ", node.recent->why_not_ready(), ".");
      finding.next_step = "Read the log of that node.";
    }
    found->push_back(std::move(finding));
  }
}

}  // namespace warren::operations
