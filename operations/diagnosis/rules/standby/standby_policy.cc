// A policy relies on a standby, but the cluster has none.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindStandbyPolicy(const Observation& seen, Findings* found) {
  if (seen.standby.state() != "not_paired" || seen.standby_policies.empty()) return;
  const cluster::Policy& first = *seen.standby_policies.front();
  const size_t more = seen.standby_policies.size() - 1;
  found->push_back(
      {.object = ClusterOf(seen),
       .summary = "A policy for a standby has no effect, because the cluster has no standby",
       .evidence = absl::StrCat("Policy '", first.name, "' in vhost '", first.vhost,
                                "' has `standby-confirm: both` or `standby-max-lag`",
                                more == 0 ? "" : absl::StrCat(", like ", more, " more"),
                                ". Confirmed messages exist only at this site."),
       .next_step = "Add a standby with `warrenctl standby allow`, or remove these keys."});
}

}  // namespace warren::operations
