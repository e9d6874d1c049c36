// Calculates the configuration of a queue from its arguments, policies and defaults.
#pragma once

#include <cstdint>
#include <string_view>

#include "amqp/table.h"
#include "cluster/catalog/records/records.h"
#include "queue/config.h"

namespace warren::cluster {

inline constexpr uint32_t kGroupSizeByDefault = 3;
inline constexpr uint32_t kGroupSizeMax = 7;

// Merges the values of an operator policy and a user policy: the smaller limit (a negative delivery
// limit means none), the larger target-group-size or delayed-retry-min, the stronger mirroring, and
// otherwise the operator's value.
amqp::Value StricterSetting(std::string_view key, const amqp::Value& operators,
                            const amqp::Value& users);

struct EffectiveConfig {
  queue::QueueConfig config;
  DeadLetterTarget dead_letter;
};

// Never fails: values of a wrong type are ignored, and numbers are limited to their valid ranges.
// Errors are reported earlier, by the checks of arguments and policies. `policy` is the result of
// EffectivePolicy().
EffectiveConfig MakeConfig(QueueType type, const amqp::Table& arguments, const amqp::Table& policy,
                           const ClusterSettings& settings);

// Returns the number of members of a replicated queue: the largest value in the arguments and the
// policy, at most 7; 3 by default.
uint32_t GroupSizeOf(const amqp::Table& arguments, const amqp::Table& policy);

}  // namespace warren::cluster
