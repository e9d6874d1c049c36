// The names that stand for a user in messages and in stored state, which have no field for a
// backend.
#pragma once

#include <string>
#include <string_view>

#include "broker/access/principal.h"
#include "broker/topology/topology.h"

namespace warren::broker {

// Returns the login name, unless it could be mistaken for an internal user or for the broker. Then
// returns the text of the identity, such as "ldap:ann". Queues store fingerprints of this name for
// producers and links, so it must stay the same for all users without a namesake.
std::string DistinctName(const Principal& user, const Topology& topology, std::string_view vhost);

// Refuses unless the user may publish a message whose property user-id is `named`.
Refusal CheckUserId(const Principal& user, std::string_view named, const Topology& topology,
                    std::string_view vhost);

}  // namespace warren::broker
