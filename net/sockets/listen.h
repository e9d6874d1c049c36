// Opens listening sockets.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "net/address.h"
#include "net/descriptor.h"
#include "net/settings.h"

namespace warren::net {

// The sockets of one address.
struct Bound {
  // As many as `sockets_max` of Bind() if the kernel can distribute connections between them;
  // otherwise one.
  std::vector<Descriptor> sockets;
  SocketAddress address;  // With the actual port.
};

// The kernel refuses connections until Listen(). Returns ALREADY_EXISTS if another process listens
// on the port, PERMISSION_DENIED, RESOURCE_EXHAUSTED without descriptors, or other errors. The
// message of ALREADY_EXISTS names the process that uses the port, if known.
absl::StatusOr<Bound> Bind(const SocketAddress& address, size_t sockets_max,
                           const SocketSettings& settings);

// From now on, clients can connect. `sockets`: those of Bind(). Returns ALREADY_EXISTS if another
// process has started to listen on the port since Bind().
absl::Status Listen(const std::vector<Descriptor>& sockets, const SocketSettings& settings);

// Sets the options of an accepted socket.
void SetSocketOptions(int socket, const SocketSettings& settings);

// Returns the process that listens on the port, such as "process 4711 (beam.smp)"; empty if
// unknown.
std::string WhoListensOn(uint16_t port);

}  // namespace warren::net
