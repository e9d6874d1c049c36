#pragma once

#include "absl/status/status.h"

#include "broker/settings/config.h"

namespace warren::broker {

// Applies the initial configuration (users, virtual hosts, limits, policies, definitions) to a
// catalog in memory. Returns the error with which a new node would fail to start.
absl::Status CheckBootstrap(const BrokerConfig& config);

}  // namespace warren::broker
