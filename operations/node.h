// The state of this node.
#pragma once

#include "operations/context.h"

namespace warren::operations {

api::NodeStatus::Runtime RuntimeOf(const Context& context);

}  // namespace warren::operations
