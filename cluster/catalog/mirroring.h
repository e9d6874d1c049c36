// Interprets the policy keys ha-mode and ha-params; see docs/decisions/0055.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/refusals.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {

// Returns nullopt if the policy has no ha-mode. Never fails: earlier versions have stored any
// values, and invalid ones ask for three replicas.
std::optional<Mirroring> MirroringOf(const amqp::Table& definition);
// Returns the mirroring that a classic queue with this name gets, unless it is exclusive.
std::optional<Mirroring> MirroringOf(const State& state, std::string_view vhost,
                                     std::string_view name);

// Refuses the values of the ha-* keys that RabbitMQ refuses. Only for an operator's request: the
// catalog must accept all policies that a standby or a backup brings from an earlier version.
Refusal CheckMirroring(const amqp::Table& definition);

// Returns whether any policy has the key ha-mode.
bool HasMirroringPolicy(const State& state);

// Returns the node that an element of ha-params names; none if it is unknown. A prefix such as
// "rabbit@" is ignored.
NodeId FindNamedNode(std::string_view name, const State& state);
// Returns the known nodes among Mirroring::nodes, in that order and without repetitions.
std::vector<NodeId> NamedNodes(const Mirroring& mirroring, const State& state);

// Returns whether the node can take a replica of a queue whose messages have this size. The log and
// the store behind it can contain a message at the same time, so it needs twice as much.
bool HasRoomFor(const MemberRecord& member, uint64_t queue_bytes);

}  // namespace warren::cluster
