#include "operations/diagnosis/diagnose.h"

#include "operations/diagnosis/observation.h"
#include "operations/diagnosis/rule.h"
#include "operations/status/finding.h"

namespace warren::operations {

LastFindings::Pointer Diagnose(const Context& context, absl::Duration age_max) {
  LastFindings& last = context.last_findings;
  if (LastFindings::Pointer known = last.NewerThan(context.clock.Now() - age_max)) return known;
  auto findings = std::make_shared<const Findings>(Judge(Observe(context)));
  last.Set(findings, context.clock.Now());
  return findings;
}

}  // namespace warren::operations
