// Finds the problems of the cluster. All interfaces show these findings.
#pragma once

#include "absl/time/time.h"

#include "operations/context/context.h"
#include "operations/status/finding.h"

namespace warren::operations {

// Returns the findings in the order of Judge(). Reuses a result that is younger than `age_max`, so
// that many callers cost no more than one. A caller never waits for another one.
LastFindings::Pointer Diagnose(const Context& context, absl::Duration age_max);

}  // namespace warren::operations
