// The conditions for removing a node, and dry runs of its removal and its replacement.
#pragma once

#include <string>

#include "absl/status/statusor.h"

#include "operations/context/context.h"
#include "operations/membership/node_evacuation.h"
#include "proto/preview.pb.h"

namespace warren::operations {

// Returns the node that forget_cluster_node removes. If it is up, it is drained, and must reset
// itself. Returns FAILED_PRECONDITION if it serves clients, or if it is down, has the only replica
// of a replicated queue, and the loss is refused.
absl::StatusOr<MemberList::Node> FindNodeToForget(const Context& context, const std::string& name,
                                                  NodeEvacuation::Loss loss);

absl::StatusOr<api::Preview> PreviewForgetting(const Context& context, const std::string& name,
                                               NodeEvacuation::Loss loss);
// A node with this name and no data replaces the member. The member may still be running.
absl::StatusOr<api::Preview> PreviewReplacement(const Context& context, const std::string& name);

// These concern this node.
absl::StatusOr<api::Preview> PreviewEvacuation(const Context& context, NodeEvacuation::Loss loss);
absl::StatusOr<api::Preview> PreviewReset(const Context& context, NodeEvacuation::Loss loss);

}  // namespace warren::operations
