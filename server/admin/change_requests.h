// Reads the requests that a call and its dry run have in common.
#pragma once

#include <grpcpp/support/sync_stream.h>

#include "absl/status/statusor.h"

#include "server/admin/admin_context.h"

namespace warren::server {

// In policy_admin.cc.
absl::StatusOr<cluster::PutPolicy> CommandOf(const api::SetPolicyRequest& request);
cluster::DeletePolicy CommandOf(const api::ClearPolicyRequest& request);

// In definitions_admin.cc. Joins the pieces, and applies their settings: `whole` gets the text and
// the vhost for Broker::ImportDefinitions().
grpc::Status ReadDefinitions(const AdminContext& admin, const grpc::ServerContext& call,
                             grpc::ServerReader<api::Piece>* reader, api::Piece* whole);

}  // namespace warren::server
