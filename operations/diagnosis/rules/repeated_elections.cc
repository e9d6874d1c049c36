// Groups lose their leaders again and again. Transfers of leaders are no elections.
#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindRepeatedElections(const Observation& seen, Findings* found) {
  constexpr size_t kSamplesMin = 3;  // The elections after one failure can fall into two samples.
  constexpr int64_t kSecondsMin = 15;
  std::set<int64_t> times;
  uint64_t elections = 0;
  for (const reports::Recent* const node : seen.Reports()) {
    for (const auto& won : node->elections()) {
      times.insert(std::max<int64_t>(won.first, 0));
      elections += won.second;
    }
  }
  if (times.size() < kSamplesMin || *times.rbegin() - kSecondsMin < *times.begin()) return;
  found->push_back(
      {.object = ClusterOf(seen),
       .summary = "Queues lose their leaders repeatedly",
       .evidence = absl::StrCat("There were ", elections, " elections in the last minute, at ",
                                times.size(), " different times. Their queues pause during each."),
       .next_step = "`warrenctl partition_history` shows which nodes lost contact. Look for a node "
                    "that restarts or is paused, and for a network that loses packets."});
}

}  // namespace warren::operations
