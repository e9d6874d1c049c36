// A replica on a running node stores no new entries; see replication/host/group/stall_watch.h.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindLaggingReplica(const Observation& seen, Findings* found) {
  for (const ObservedQueue& queue : seen.queues) {
    if (!queue.state) continue;
    std::vector<std::string> names;
    for (const uint64_t member : queue.state->stalled()) {
      const auto node = seen.nodes.find(cluster::NodeId(member));
      if (node == seen.nodes.end() || !node->second.is_up) continue;
      if (node->second.stalled_seconds == 0) names.push_back(node->second.name);
    }
    if (names.empty()) continue;
    found->push_back(
        {.object = ObjectOf(queue),
         .summary = "A replica does not catch up",
         .evidence = absl::StrCat("The replica on ", absl::StrJoin(names, ", "),
                                  " lacks messages and has stored none of them for at least 30 s, "
                                  "although its node runs. It does not protect new messages."),
         .next_step = absl::StrCat(
             "Check the disk and the log of that node. ",
             CommandText(queue.record->vhost, "quorum_status " + ShellWord(queue.record->name)),
             " shows how far it is behind.")});
  }
}

}  // namespace warren::operations
