// ProbePort(): checks whether a port accepts connections.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace warren::cli {

// Connects and disconnects. Returns UNAVAILABLE with the reason on failure.
absl::Status ProbePort(const std::string& host, uint32_t port);

// Returns whether the host refuses connections to the port; false if it cannot be reached.
bool IsPortClosed(const std::string& host, uint32_t port);

// Returns the host to connect to for a listener on the address `interface`: `node_host`, or if that
// is empty, an address of this machine.
std::string HostToProbe(const std::string& node_host, std::string interface);

}  // namespace warren::cli
