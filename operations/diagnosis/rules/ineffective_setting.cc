// A policy or an argument does not do what it says.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

// An object that loses one of these keys loses messages.
bool ProtectsMessages(const std::string& key) {
  return key == "dead-letter-exchange" || key == "alternate-exchange" || key == "ha-mode" ||
         key.starts_with("standby-") || key.starts_with("federation-upstream");
}

Finding JudgePolicy(const HiddenPolicy& use) {
  const cluster::Policy& policy = *use.policy;
  Finding finding{.object = {.type = "policy", .vhost = policy.vhost, .name = policy.name},
                  .weight = static_cast<double>(use.matches - use.applies)};
  if (use.matches == 0) {
    finding.severity = Severity::kInfo;
    finding.summary = "A policy matches nothing";
    finding.evidence =
        absl::StrCat("No object of its kind has a name that matches '", policy.pattern, "'.");
    finding.next_step = "Check its pattern and its apply-to, unless the objects are still to come.";
    return finding;
  }
  finding.evidence =
      absl::StrCat("It matches ", CountText(use.matches, "object"), ", and applies to ",
                   use.applies == 0 ? "none" : absl::StrCat(use.applies), ". '", use.object, "' ");
  const bool is_skipped = use.winner == nullptr || use.winner->priority < policy.priority;
  if (use.applies > 0 && (is_skipped || (use.winner->priority > policy.priority &&
                                         std::ranges::none_of(use.lost_keys, ProtectsMessages))))
    finding.severity = Severity::kInfo;
  if (is_skipped) {
    finding.summary = "Queues skip a policy, because their type lacks one of its keys";
    finding.evidence += "skips it.";
    finding.next_step = "Give each type of queue a policy with only the keys that it supports.";
    return finding;
  }
  finding.summary = "A policy is hidden by another one";
  absl::StrAppend(
      &finding.evidence, "follows '", use.winner->name, "'",
      use.lost_keys.empty() ? "" : ", which lacks " + absl::StrJoin(use.lost_keys, ", "), ".");
  finding.next_step =
      "Only one policy applies to an object. Repeat the keys in the policy that "
      "wins, or change the priorities.";
  return finding;
}

}  // namespace

void FindIneffectiveSetting(const Observation& seen, Findings* found) {
  for (const HiddenPolicy& use : seen.hidden_policies) {
    // Replacing all values for some objects is the purpose of priorities.
    if (use.applies == 0 || !use.lost_keys.empty()) found->push_back(JudgePolicy(use));
  }
  for (const Observation::MissingTarget& each : seen.missing_targets) {
    const bool is_queue = each.object.type == "queue";
    found->push_back(
        {.object = each.object,
         .summary = is_queue ? "The dead-letter target of a queue does not exist"
                             : "The alternate exchange of an exchange does not exist",
         .evidence =
             absl::StrCat("There is no ", each.target, ", so ",
                          is_queue ? "no dead letter" : "no unroutable message", " can arrive."),
         .next_step = "Declare it, or correct its name in the arguments or the policy."});
  }
}

}  // namespace warren::operations
