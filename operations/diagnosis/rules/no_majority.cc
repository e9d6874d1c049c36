// This node reaches no majority of the nodes.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindNoMajority(const Observation& seen, Findings* found) {
  if (seen.HasMajority()) return;
  std::vector<std::string> away;
  for (const auto& [id, node] : seen.nodes) {
    if (!node.is_up) away.push_back(node.name);
  }
  const ObservedNode& self = seen.nodes.at(seen.self);
  const bool refuses = !self.recent || !self.recent->why_not_ready().empty();
  found->push_back(
      {.severity = Severity::kCritical,
       .object = {.type = "node", .name = self.name},
       .summary =
           refuses ? "A node has no majority, and refuses clients" : "A node has no majority",
       .evidence = absl::StrCat("It cannot reach ", absl::StrJoin(away, ", "), ": ", away.size(),
                                " of ", seen.nodes.size(),
                                " nodes. It does not know the state of their queues and clients."),
       .next_step = "Start these nodes, or repair the network. If they run, ask one of them: it "
                    "may have a majority."});
}

}  // namespace warren::operations
