// Connections, channels and consumers. Context::AskAll() lists them.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "operations/context/context.h"

namespace warren::operations {

api::Connection ToRow(const broker::ConnectionRow& connection, const std::string& node);

// Returns whether an operator's `name` selects the client with this user and identity. "ann"
// selects the users of all backends, "ldap:ann" and "internal:ann" only one.
bool SelectsUser(const std::string& name, const std::string& user, const std::string& identity);

// Closes at most `limit` connections of the cluster that match, those of this node first. Their
// clients get the reason. Returns how many were closed. If a node is down or does not answer, and
// the limit is not reached, closes the connections of the other nodes and returns UNAVAILABLE.
absl::StatusOr<uint64_t> CloseConnections(
    const Context& context, absl::FunctionRef<bool(const reports::Connection&)> matches,
    const std::string& reason, uint64_t limit = UINT64_MAX);
// Closes the connection with this pid on `node`. Returns 1, or 0 if it does not exist. Returns
// UNAVAILABLE if that node does not answer.
absl::StatusOr<uint64_t> CloseConnection(const Context& context, const std::string& node,
                                         const std::string& pid, const std::string& reason);

}  // namespace warren::operations
