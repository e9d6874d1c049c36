// A node has definitions from a partition that the other nodes do not know.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindUnmergedDefinitions(const Observation& seen, Findings* found) {
  for (const reports::Recent* node : seen.Reports()) {
    if (node->unmerged_definitions() == 0) continue;
    found->push_back(
        {.severity = Severity::kWarning,
         .object = {.type = "node", .name = node->node()},
         .summary = "A node has definitions that the other nodes do not know",
         .evidence = absl::StrCat("It has accepted ", node->unmerged_definitions(),
                                  " during a partition. Only its own clients can use them."),
         .next_step = "When all nodes reach each other, run `warrenctl heal`. First consume that "
                      "node's queues that are not durable: the merge may delete them."});
  }
}

}  // namespace warren::operations
