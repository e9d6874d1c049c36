// A replicated queue works, but with fewer replicas than intended.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindLostRedundancy(const Observation& seen, Findings* found) {
  if (!seen.HasMajority()) return;
  for (const ObservedQueue& queue : seen.queues) {
    const cluster::Queue& record = *queue.record;
    if (!record.is_movable() || !queue.has_leader) continue;
    const size_t target = std::min<size_t>(record.target_group_size, seen.nodes.size());
    size_t present = 0;
    std::vector<std::string> away;
    for (const cluster::NodeId member : record.members) {
      const auto node = seen.nodes.find(member);
      if (node == seen.nodes.end()) continue;
      if (node->second.is_up || node->second.IsRestarting()) {
        ++present;
      } else {
        away.push_back(node->second.name);
      }
    }
    if (present >= target) continue;
    const bool survives_one = 2 * present > record.members.size() + 2;
    found->push_back(
        {.object = ObjectOf(queue),
         .summary = away.empty() ? "A queue has fewer replicas than intended"
                                 : "A queue has lost a replica",
         .evidence =
             absl::StrCat(present, " of ", target, " replicas run.",
                          away.empty() ? "" : " Down: " + absl::StrJoin(away, ", ") + ".",
                          survives_one ? "" : " The next failure makes the queue unavailable."),
         .next_step =
             away.empty()
                 ? "Warren adds replicas by itself unless that is disabled. `warrenctl grow NODE "
                   "all` adds them now."
                 : "Start or replace these nodes. Do not restart another node before that.",
         .weight = -static_cast<double>(present)});
  }
}

}  // namespace warren::operations
