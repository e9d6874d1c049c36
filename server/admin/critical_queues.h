// ListCritical(): the queues that need a node. All checks before a stop use it: warrenctl's, the
// preStop hook's, and those of the HTTP API.
#pragma once

#include <grpcpp/server_context.h>

#include <string>
#include <vector>

#include "proto/admin.pb.h"
#include "server/admin/admin_context.h"

namespace warren::server {

// Returns one row for each queue, and for the catalog, that would lose its majority without the
// node or has no leader. Asks all running nodes, unless another node has forwarded the call. A node
// that does not answer gets a row too, because it may lead such queues.
std::vector<api::CriticalQueue> ListCritical(const AdminContext& admin,
                                             const grpc::ServerContext& call,
                                             cluster::NodeId without);

api::CriticalQueue SilentNodeRow(const std::string& name);

// Describes the first row and counts the other ones. Requires: `rows` is not empty.
std::string Summarize(const std::vector<api::CriticalQueue>& rows);

}  // namespace warren::server
