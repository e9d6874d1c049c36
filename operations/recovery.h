// Continues after the permanent loss of nodes, and reports what is lost. See RecoveryAdmin in
// proto/admin.proto.
#pragma once

#include <vector>

#include "absl/status/statusor.h"

#include "operations/context.h"

namespace warren::operations {

absl::StatusOr<std::vector<api::Recovered>> RecoverMajority(
    const Context& context, const api::RecoverMajorityRequest& request);
absl::Status ResumeVoting(const Context& context);

// The parts of RecoverMajority() that each node executes.
absl::StatusOr<std::vector<api::StrandedGroup>> ListStranded(
    const Context& context, const api::ListStrandedRequest& request);
std::vector<api::GoneOn> GoOnAlone(const Context& context, const api::GoOnAloneRequest& request);

}  // namespace warren::operations
