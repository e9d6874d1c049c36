// Determines which policies apply to queues and exchanges, and their effects.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/refusals.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {

bool AppliesTo(ApplyTo apply_to, QueueType type);

// Returns the policy that applies, or null. It must match the name, apply to this kind of object
// and have only keys that the queue type supports. The highest priority wins, then the first name
// in alphabetical order. If the versions of RabbitMQ choose differently, returns the choice with
// which a queue that has these `arguments` keeps the most messages.
const Policy* MatchQueue(const VhostContent& vhost, PolicyKind kind, std::string_view name,
                         QueueType type, const amqp::Table& arguments = {});
const Policy* MatchExchange(const VhostContent& vhost, std::string_view name);

// Returns warnings about queues that skip the policy, or skip one of higher priority for it.
// Returns nothing unless the policy is stored, possibly with the old reach.
std::vector<std::string> DescribeReach(const VhostContent& vhost, const Policy& wanted);

// Returns a policy whose pattern takes too long to compare with `name`; null if there is none. All
// policies of this kind share a limit for the name, and they spend `budget`.
const Policy* FindSlowPolicy(const VhostContent& vhost, PolicyKind kind, std::string_view name,
                             PatternBudget* budget);
// Refuses a new object if there is such a policy. The object would evade the policy, and many of
// them would block the catalog when a policy changes.
Refusal CheckComparable(const VhostContent& vhost, const Subject& subject);

// Merges a user policy and an operator policy, either of which may be null. If both have a key,
// StricterSetting() selects the value.
amqp::Table EffectivePolicy(const Policy* policy, const Policy* operator_policy);

// Sets the policy names, configuration and dead-letter target of `queue` according to policies, its
// arguments and the settings. The resulting configuration is always valid.
void Resolve(const VhostContent& vhost, const ClusterSettings& settings, Queue* queue);
// Sets the policy and the alternate exchange.
void Resolve(const VhostContent& vhost, Exchange* exchange);

}  // namespace warren::cluster
