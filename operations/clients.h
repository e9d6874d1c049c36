// Connections, channels and consumers. Context::AskAll() lists them.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"

#include "operations/context.h"

namespace warren::operations {

api::Connection ToRow(const broker::ConnectionRow& connection, const std::string& node);

// Closes at most `limit` connections of the cluster that match, those of this node first. Their
// clients get the reason. Returns how many were closed.
uint64_t CloseConnections(const Context& context,
                          absl::FunctionRef<bool(const reports::Connection&)> matches,
                          const std::string& reason, uint64_t limit = UINT64_MAX);

}  // namespace warren::operations
