// Nodes that were declared lost with recover_majority are running again.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindSecondCluster(const Observation& seen, Findings* found) {
  const std::vector<const reports::Recent*> nodes = seen.Reports();
  const auto first = [&nodes](auto text_of) {
    const auto node =
        std::ranges::find_if(nodes, [&](const auto* each) { return !(each->*text_of)().empty(); });
    return node == nodes.end() ? std::string() : ((*node)->*text_of)();
  };
  const std::string serving = first(&reports::Recent::serving_lost_nodes);
  const std::string stopped = first(&reports::Recent::stopped_lost_nodes);
  Finding finding{.severity = Severity::kCritical, .object = ClusterOf(seen)};
  finding.next_step =
      "Run `warrenctl backup DIRECTORY` on an old node, and `warrenctl restore DIRECTORY --append "
      "--queues-only` on the recovered cluster.";
  if (!first(&reports::Recent::why_superseded).empty()) {
    finding.summary = "The cluster has continued without these nodes";
    finding.evidence =
        "They were declared lost with recover_majority. They refuse clients, and may have messages "
        "that the recovered cluster lacks.";
  } else if (!serving.empty()) {
    finding.summary = "Two clusters may serve clients after recover_majority";
    finding.evidence = absl::StrCat(
        "Neither side is known to be the right one, or the old side has an older version. On the "
        "other side: ",
        serving, ".");
    finding.next_step =
        "Keep clients away from one side, and save its messages with `warrenctl backup DIRECTORY`.";
  } else if (!stopped.empty()) {
    finding.severity = Severity::kWarning;
    finding.summary = "Nodes that were declared lost have returned";
    finding.evidence = absl::StrCat(
        "They refuse clients, and may have messages that this cluster lacks: ", stopped, ".");
  } else {
    return;
  }
  found->push_back(std::move(finding));
}

}  // namespace warren::operations
