#include "net/address.h"

#include <arpa/inet.h>
#include <netdb.h>

#include <array>
#include <cstring>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace warren::net {
namespace {

const in6_addr& V6Of(const SocketAddress& address) {
  return reinterpret_cast<const sockaddr_in6*>(&address.storage)->sin6_addr;
}
const in_addr& V4Of(const SocketAddress& address) {
  return reinterpret_cast<const sockaddr_in*>(&address.storage)->sin_addr;
}

}  // namespace

uint16_t SocketAddress::port() const {
  if (family() == AF_INET6) {
    return ntohs(reinterpret_cast<const sockaddr_in6*>(&storage)->sin6_port);
  }
  if (family() == AF_INET) return ntohs(reinterpret_cast<const sockaddr_in*>(&storage)->sin_port);
  return 0;
}

void SocketAddress::SetPort(uint16_t port) {
  if (family() == AF_INET6) {
    reinterpret_cast<sockaddr_in6*>(&storage)->sin6_port = htons(port);
  } else {
    reinterpret_cast<sockaddr_in*>(&storage)->sin_port = htons(port);
  }
}

std::string SocketAddress::AddressText() const {
  std::array<char, INET6_ADDRSTRLEN> text = {};
  if (family() == AF_INET6) {
    const in6_addr& address = V6Of(*this);
    if (IN6_IS_ADDR_V4MAPPED(&address)) {
      inet_ntop(AF_INET, &address.s6_addr[12], text.data(), text.size());
    } else {
      inet_ntop(AF_INET6, &address, text.data(), text.size());
    }
  } else if (family() == AF_INET) {
    inet_ntop(AF_INET, &V4Of(*this), text.data(), text.size());
  }
  return text.data();
}

std::string Endpoint::ToText() const {
  if (address.empty()) return absl::StrCat(port);
  const bool has_colon = absl::StrContains(address, ":");
  return absl::StrCat(has_colon ? "[" : "", address, has_colon ? "]:" : ":", port);
}

std::string Endpoint::ToListenText() const {
  return address.empty() ? absl::StrCat("[::]:", port) : ToText();
}

std::string SocketAddress::ToText() const {
  return Endpoint{.address = AddressText(), .port = port()}.ToText();
}

bool SocketAddress::IsLoopback() const {
  constexpr uint8_t kLoopbackNet = 127;
  if (family() == AF_INET) return ntohl(V4Of(*this).s_addr) >> 24 == kLoopbackNet;
  if (family() != AF_INET6) return false;
  const in6_addr& address = V6Of(*this);
  if (IN6_IS_ADDR_V4MAPPED(&address)) return address.s6_addr[12] == kLoopbackNet;
  return IN6_IS_ADDR_LOOPBACK(&address);
}

absl::StatusOr<SocketAddress> ParseAddress(const std::string& text, uint16_t port) {
  SocketAddress address;
  auto* const v4 = reinterpret_cast<sockaddr_in*>(&address.storage);
  auto* const v6 = reinterpret_cast<sockaddr_in6*>(&address.storage);
  if (inet_pton(AF_INET, text.c_str(), &v4->sin_addr) == 1) {
    v4->sin_family = AF_INET;
    address.size = sizeof(*v4);
  } else if (inet_pton(AF_INET6, text.c_str(), &v6->sin6_addr) == 1) {
    v6->sin6_family = AF_INET6;
    address.size = sizeof(*v6);
  } else {
    return absl::InvalidArgumentError(absl::StrCat("'", text, "' is not an IP address"));
  }
  address.SetPort(port);
  return address;
}

bool IsLoopbackText(const std::string& text) {
  const auto address = ParseAddress(text, 0);
  return address.ok() && address->IsLoopback();
}

absl::StatusOr<std::vector<SocketAddress>> Resolve(const Endpoint& endpoint) {
  if (endpoint.address.empty()) {
    auto any = ParseAddress("::", endpoint.port);
    return std::vector<SocketAddress>{*any};
  }
  if (auto literal = ParseAddress(endpoint.address, endpoint.port); literal.ok()) {
    return std::vector<SocketAddress>{*literal};
  }
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_ADDRCONFIG;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(endpoint.address.c_str(), nullptr, &hints, &found);
  if (error != 0) {
    return absl::NotFoundError(
        absl::StrCat("host '", endpoint.address, "' cannot be resolved: ", gai_strerror(error)));
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, &freeaddrinfo);
  std::vector<SocketAddress> addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    if (each->ai_family != AF_INET && each->ai_family != AF_INET6) continue;
    SocketAddress address;
    std::memcpy(&address.storage, each->ai_addr, each->ai_addrlen);
    address.size = each->ai_addrlen;
    address.SetPort(endpoint.port);
    addresses.push_back(address);
  }
  if (addresses.empty()) {
    return absl::NotFoundError(absl::StrCat("host '", endpoint.address, "' has no address"));
  }
  return addresses;
}

SocketAddress LocalAddressOf(int socket) {
  SocketAddress address;
  address.size = sizeof(address.storage);
  getsockname(socket, address.get(), &address.size);
  return address;
}

}  // namespace warren::net
