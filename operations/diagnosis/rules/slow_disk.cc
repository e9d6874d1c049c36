// The syncs of a node's log are slow.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindSlowDisk(const Observation& seen, Findings* found) {
  constexpr uint64_t kSlowMicroseconds = 50'000;
  for (const reports::Recent* const node : seen.Reports()) {
    const reports::Increase& syncs = node->syncs();
    const reports::Increase& time = node->sync_microseconds();
    if (!IsSteady(syncs) || time.earlier() / syncs.earlier() < kSlowMicroseconds ||
        time.later() / syncs.later() < kSlowMicroseconds)
      continue;
    const uint64_t milliseconds = time.later() / syncs.later() / 1000;
    found->push_back({.object = ObjectOf(*node),
                      .summary = "The disk of a node is slow",
                      .evidence = absl::StrCat("A sync of its log takes ", milliseconds,
                                               " ms on average. A good disk takes 1 to 5 ms."),
                      .next_step = "Check whether the disk has reached its limit of operations or "
                                   "bandwidth, or is shared with another program. Confirms wait "
                                   "for the faster majority of a queue's disks.",
                      .weight = static_cast<double>(milliseconds)});
  }
}

}  // namespace warren::operations
