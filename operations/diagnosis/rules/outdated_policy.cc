// A policy from before an upgrade applies to other queues than it would in RabbitMQ.
#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindOutdatedPolicy(const Observation& seen, Findings* found) {
  for (const auto& policy : seen.outdated_policies) {
    found->push_back(
        {.object = ClusterOf(seen),
         .summary = "A policy applies to other types of queues than it would in RabbitMQ",
         .evidence = absl::StrCat("Policy '", policy->name, "' in vhost '", policy->vhost,
                                  "' is from an earlier version of Warren. It has kept its queues, "
                                  "so that the upgrade deletes no messages."),
         .next_step = "Set it again with any change, such as another priority. Use `--dry-run` "
                      "first to see which queues would lose messages."});
  }
}

}  // namespace warren::operations
