// The names that stand for a user in messages and in stored state, which have no field for a
// backend.
#pragma once

#include <string>
#include <string_view>

#include "broker/access/principal.h"
#include "broker/topology/topology.h"

namespace warren::broker {

struct NameScope {
  const Topology& topology;
  std::string_view vhost;
  std::string_view backend_of_plain_names;  // See ClientConfig.
};

// Returns the login name, unless it could be mistaken for a user of another backend or for the
// broker. Then returns the text of the identity, such as "ldap:ann". Queues store fingerprints of
// this name for producers and links, so it changes for as few users as possible.
std::string DistinctName(const Principal& user, const NameScope& scope);

// Refuses unless the user may publish a message whose property user-id is `named`.
Refusal CheckUserId(const Principal& user, std::string_view named, const NameScope& scope);

}  // namespace warren::broker
