// The node's data directory: creation, checks, and errors that tell operators what to do.
#pragma once

#include <string>

#include "absl/status/status.h"

#include "server/config/config.h"
#include "server/config/settings_in_force.h"

namespace warren::server {

// Returns "the data directory '/x'" for error messages, with the place where data_dir was set. That
// may be the variable WARREN_DATA_DIR, although operators would look in the configuration file
// first.
std::string DescribeDataDirectory(const Config& config, const SettingsInForce& settings);

// Creates the directory if it does not exist, and removes the access of other users. Returns an
// error if it is not writable, or if its disk has too little space for a new node.
absl::Status PrepareDataDirectory(const Config& config, const SettingsInForce& settings);

}  // namespace warren::server
