// Continues after the permanent loss of nodes, and reports what is lost. See RecoveryAdmin in
// proto/admin.proto.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "absl/status/statusor.h"

#include "operations/context/context.h"

namespace warren::operations {

absl::StatusOr<std::vector<api::Recovered>> RecoverMajority(
    const Context& context, const api::RecoverMajorityRequest& request);
absl::Status ResumeVoting(const Context& context);

// Returns those of the queues for which no running node shows that it could replace `lost`, for
// example because their first copy to the other members has not finished.
std::set<cluster::GroupId> FindDependentOn(
    const Context& context, cluster::NodeId lost,
    const std::map<cluster::GroupId, broker::QueuePointer>& queues);

// The parts of RecoverMajority() that each node executes.
absl::StatusOr<std::vector<api::StrandedGroup>> ListStranded(
    const Context& context, const api::ListStrandedRequest& request);
std::vector<api::GoneOn> GoOnAlone(const Context& context, const api::GoOnAloneRequest& request);

}  // namespace warren::operations
