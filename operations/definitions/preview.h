// Dry runs: the effects of a change, and the number of messages that it would remove.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "cluster/catalog/records/command.h"
#include "operations/context/context.h"
#include "proto/admin.pb.h"
#include "proto/preview.pb.h"

namespace warren::operations {

// Applies the command to a copy of the catalog and compares the result, so it returns the errors of
// Broker::Submit(). Then the leaders of the affected queues count their losses (losses.h). Changes,
// logs and audits nothing. Unlike Submit(), it adds no configured defaults to new vhosts.
absl::StatusOr<api::Preview> PreviewCommand(const Context& context,
                                            const cluster::Command& command);

// The same for Broker::ImportDefinitions(), with its arguments.
absl::StatusOr<api::Preview> PreviewImport(const Context& context, std::string_view source,
                                           std::string_view json, const std::string& vhost,
                                           const std::string& user);

// Adds the effective policy that each queue would have after the import of a whole cluster.
absl::Status PreviewPolicies(const Context& context, std::string_view json, api::Imported* reply);

// Like PreviewCommand(), for the deletion of all definitions, by the reset of a single node.
api::Preview PreviewDeletingAll(const Context& context);

}  // namespace warren::operations
