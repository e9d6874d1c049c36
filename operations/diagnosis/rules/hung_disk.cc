// The log of a running node makes no progress; see replication/liveness/log_watch.h.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindHungDisk(const Observation& seen, Findings* found) {
  for (const auto& [id, node] : seen.nodes) {
    if (node.stalled_seconds == 0) continue;
    found->push_back(
        {.severity = Severity::kCritical,
         .object = {.type = "node", .name = node.name},
         .summary = "The disk of a node hangs",
         .evidence = absl::StrCat("A write of its log has waited for ",
                                  TimeText(absl::Seconds(node.stalled_seconds)),
                                  ". Its replicas count as missing, and its durable classic queues "
                                  "confirm nothing while the disk hangs."),
         .next_step = "Check the device, its free space and the kernel's log. The node catches up "
                      "when the disk returns. Do not stop another node before that.",
         .weight = static_cast<double>(node.stalled_seconds)});
  }
}

}  // namespace warren::operations
