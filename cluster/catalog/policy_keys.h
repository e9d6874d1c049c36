// Validation of policy definitions.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/refusals.h"

namespace warren::cluster {

// Refuses a policy with 406 if its pattern is invalid, its definition is empty, a key is unknown,
// or a value is invalid. Operator policies support fewer keys. `protocol` is that of the cluster.
Refusal CheckPolicy(PolicyKind kind, const Policy& policy, uint32_t protocol);

// The versions of RabbitMQ differ in the keys for which a classic queue skips a policy.
inline constexpr size_t kRabbitMq4 = 0;
inline constexpr size_t kRabbitMq310 = 1;  // Also 3.11.
inline constexpr size_t kRabbitMq312 = 2;  // Also 3.13.
inline constexpr size_t kRabbitMqVersions = 3;

struct PolicyReach {
  std::bitset<kRabbitMqVersions> versions = {};  // Those that apply the policy.
  std::string_view key = {};                     // Because of it, the others skip the policy.
};
// Returns which versions apply the policy to queues of this type. With the old reach: all or none.
PolicyReach ReachOf(QueueType type, const Policy& policy);

// Returns whether Policy::has_old_reach makes a difference. Stored policies rely on the result, so
// it must never change.
bool HasTwoReaches(const amqp::Table& definition);

}  // namespace warren::cluster
