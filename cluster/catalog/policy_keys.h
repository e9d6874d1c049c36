// Validation of policy definitions.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster/catalog/records.h"
#include "cluster/catalog/refusals.h"

namespace warren::cluster {

// Refuses a policy with 406 if its pattern is invalid, its definition is empty, a key is unknown,
// or a value is invalid. Operator policies support fewer keys. `protocol` is that of the cluster.
Refusal CheckPolicy(PolicyKind kind, const Policy& policy, uint32_t protocol);

// Returns a key because of which queues of this type skip the whole policy; empty if there is none.
std::string_view FindUnsupportedKey(QueueType type, const Policy& policy);

// Returns whether Policy::has_old_reach makes a difference. Stored policies rely on the result, so
// it must never change.
bool HasTwoReaches(const amqp::Table& definition);

}  // namespace warren::cluster
