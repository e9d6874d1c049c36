// The state of this node.
#pragma once

#include "operations/context/context.h"
#include "operations/statistics/samples.h"

namespace warren::operations {

api::NodeStatus::Runtime RuntimeOf(const Context& context);
// `samples` are those of the node.
api::NodeStatus::Load LoadOf(const Samples& samples);

}  // namespace warren::operations
