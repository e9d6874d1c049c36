// SocketAddress: an IPv4 or IPv6 address with a port.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "net/settings.h"

namespace warren::net {

struct SocketAddress {
  sockaddr_storage storage = {};
  socklen_t size = 0;

  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  int family() const { return storage.ss_family; }
  uint16_t port() const;
  void SetPort(uint16_t port);
  // "127.0.0.1", "::1". IPv4 addresses that are mapped to IPv6 are returned as IPv4.
  std::string AddressText() const;
  std::string ToText() const;  // "127.0.0.1:5672", "[::1]:5672".
  bool IsLoopback() const;
};

// Parses an address such as "127.0.0.1" or "::1".
absl::StatusOr<SocketAddress> ParseAddress(const std::string& text, uint16_t port);
bool IsLoopbackText(const std::string& address);

// Returns the addresses of a listener. A host name may have several; an empty name means all IPv6
// and IPv4 addresses.
absl::StatusOr<std::vector<SocketAddress>> Resolve(const Endpoint& endpoint);

SocketAddress LocalAddressOf(int socket);

}  // namespace warren::net
