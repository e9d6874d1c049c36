// ParseProxyHeader(): parses headers of the PROXY protocol, versions 1 and 2. With them, a proxy
// sends the client's address before the client's data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace warren::net {

struct ProxyHeader {
  enum class Kind : uint8_t {
    kNeedMore,  // Incomplete, but valid so far.
    kMalformed,
    kLocal,  // Sent by the proxy for its own connection; the socket's addresses apply.
    kProxied,
  };
  Kind kind = Kind::kNeedMore;
  size_t bytes = 0;  // The size of the header. The client's data follows.
  std::string source_address{};
  uint16_t source_port = 0;
  std::string destination_address{};
  uint16_t destination_port = 0;
};

// Longer headers are malformed.
inline constexpr size_t kProxyHeaderBytesMax = 16 + 1024;

// A pure function. Addresses have the format of inet_ntop. Ignores extensions (TLVs) of version 2.
// Headers for anything but TCP over IPv4 or IPv6 are kLocal.
ProxyHeader ParseProxyHeader(std::string_view bytes);

}  // namespace warren::net
