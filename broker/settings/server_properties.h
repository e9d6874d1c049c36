// The server properties that clients receive.
#pragma once

#include <string>

#include "amqp/table.h"

namespace warren::broker {

// Returns the server-properties of connection.start: product, version, platform and the supported
// capabilities. Empty arguments have defaults.
amqp::Table ServerProperties(const std::string& product, const std::string& version,
                             const std::string& platform, const std::string& cluster_name);
// Adds a capability to the result of ServerProperties().
void Announce(std::string_view capability, amqp::Table* properties);

}  // namespace warren::broker
