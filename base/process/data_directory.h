#pragma once

#include <string>

namespace warren::base {

// Returns the default data directory of a node: STATE/rabbitmq/mnesia/warren if a volume is mounted
// at STATE/rabbitmq/mnesia, else STATE/rabbitmq/warren if STATE/rabbitmq exists, else STATE/warren.
// Manifests written for RabbitMQ mount their volume at one of the first two, and data outside of
// the volume would be lost with the container. A node that already has data in one of these
// directories continues to use it.
// `mounts` lists the mounted file systems.
std::string DefaultDataDirectory(const std::string& state = "/var/lib",
                                 const std::string& mounts = "/proc/self/mountinfo");

}  // namespace warren::base
