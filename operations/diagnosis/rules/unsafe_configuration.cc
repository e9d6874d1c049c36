// Settings that risk messages, availability or access.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindUnsafeConfiguration(const Observation& seen, Findings* found) {
  if (seen.nodes.size() == 2) {
    found->push_back(
        {.object = ClusterOf(seen),
         .summary = "The cluster has two nodes",
         .evidence = "A majority needs both, so the failure of either one stops the cluster.",
         .next_step = "Add a third node."});
  }
  for (const reports::Recent* const node : seen.Reports()) {
    if (node->admits_remote_guest()) {
      found->push_back(
          {.object = ObjectOf(*node),
           .summary = "The user guest can log in from other machines with its default password",
           .evidence = "loopback_users does not contain guest.",
           .next_step = "Run `warrenctl delete_user guest`, or change its password."});
    }
    const uint64_t available = node->memory_available();
    const uint64_t limit = node->memory().limit();
    if (available > 0 && limit > available - available / 10) {
      found->push_back(
          {.object = ObjectOf(*node),
           .summary = "A node can run out of memory before its alarm blocks publishers",
           .evidence = absl::StrCat(
               "It has ", BytesText(available), ", and ",
               limit == UINT64_MAX ? "no limit" : "a limit of " + BytesText(limit), "."),
           .next_step = "Set `vm_memory_high_watermark.relative` to 0.6."});
    }
    if (node->has_data_in_memory()) {
      found->push_back(
          {.object = ObjectOf(*node),
           .summary = "The data directory of a node is not on a disk",
           .evidence =
               "It is on tmpfs, so confirmed messages do not survive a restart of the machine.",
           .next_step = "Move the data directory to a disk."});
    }
  }
}

}  // namespace warren::operations
