// A queue has no leader.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindQueueUnavailable(const Observation& seen, Findings* found) {
  for (const ObservedQueue& queue : seen.queues) {
    if (queue.has_leader) continue;
    std::vector<std::string> away;
    bool is_restarting = false;
    for (const cluster::NodeId member : queue.record->members) {
      const auto node = seen.nodes.find(member);
      const bool is_known = node != seen.nodes.end();
      if (!is_known || !node->second.is_up)
        away.push_back(is_known ? node->second.name : "a removed node");
      is_restarting = is_restarting || (is_known && node->second.IsRestarting());
    }
    Finding finding{.severity = is_restarting ? Severity::kInfo : Severity::kCritical,
                    .object = ObjectOf(queue)};
    if (away.empty()) {
      finding.summary = "A queue has no leader although its nodes run";
      finding.evidence = "Clients can neither publish to it nor consume from it.";
      finding.next_step =
          "If a node has logged group.cannot_vote for it, run `warrenctl resume_voting` there; of "
          "two, choose the one whose disk is undamaged. If its replicas log group.catching_up "
          "without progress, or if one of its nodes was removed or "
          "replaced, `warrenctl recover_majority` shows what can be saved.";
    } else {
      finding.summary = "A queue is unavailable because its nodes are down";
      finding.evidence = absl::StrCat("It has ", CountText(queue.record->members.size(), "replica"),
                                      ". Down: ", absl::StrJoin(away, ", "), ".");
      finding.next_step = away.size() == queue.record->members.size()
                              ? "Start these nodes. No other node has its messages."
                              : "Start these nodes. If they are lost for good, `warrenctl "
                                "recover_majority` shows what can be saved.";
    }
    found->push_back(std::move(finding));
  }
}

}  // namespace warren::operations
