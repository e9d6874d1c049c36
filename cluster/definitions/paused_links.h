// Prepares definitions whose links still run in another cluster.
#pragma once

#include <string>
#include <string_view>

namespace warren::cluster {

// Returns the definitions with the key `paused` set in each shovel and each upstream. Invalid parts
// stay as they are, so that the import reports them.
std::string WithLinksPaused(std::string_view json);

}  // namespace warren::cluster
