// The calls of proto/join.proto.
#pragma once

#include <optional>

#include "absl/status/statusor.h"

#include "cluster/formation/node_report.h"
#include "cluster/formation/retried_call.h"
#include "proto/join.pb.h"
#include "server/config/config.h"

namespace warren::server {

// Asks a member to admit this node. Sets the protocol versions in the request. Returns the errors
// that proto/join.proto lists, DEADLINE_EXCEEDED if the member does not answer in time, and
// PERMISSION_DENIED if it has another secret.
absl::StatusOr<join::v1::JoinReply> AskToJoin(const cluster::SeedCall& call,
                                              join::v1::JoinRequest request,
                                              const ClusterSettings& settings);

// Asks any node for its report. Sends `own` with the question.
absl::StatusOr<cluster::NodeReport> AskForReport(const cluster::SeedCall& call,
                                                 const std::optional<cluster::NodeReport>& own,
                                                 const ClusterSettings& settings);

join::v1::Report ToMessage(const cluster::NodeReport& report);
cluster::NodeReport FromMessage(const join::v1::Report& message);
join::v1::Recovery ToMessage(const cluster::RecoveryRecord& record);
cluster::RecoveryRecord FromMessage(const join::v1::Recovery& message);

}  // namespace warren::server
