// Fuzz target: headers of the PROXY protocol. No input may crash the parser. A complete header is
// not longer than the input, and the data after it has no effect.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "net/sockets/proxy_header.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using warren::net::ParseProxyHeader;
  using warren::net::ProxyHeader;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  const ProxyHeader header = ParseProxyHeader(bytes);
  if (header.kind == ProxyHeader::Kind::kNeedMore) return 0;
  if (header.kind == ProxyHeader::Kind::kMalformed) {
    WARREN_CHECK(ParseProxyHeader(bytes + "x").kind == ProxyHeader::Kind::kMalformed);
    return 0;
  }
  WARREN_CHECK(header.bytes > 0 && header.bytes <= size);
  WARREN_CHECK(header.bytes <= warren::net::kProxyHeaderBytesMax);
  const ProxyHeader alone = ParseProxyHeader(std::string_view(bytes).substr(0, header.bytes));
  WARREN_CHECK(alone.kind == header.kind && alone.bytes == header.bytes);
  WARREN_CHECK(alone.source_address == header.source_address);
  const ProxyHeader cut = ParseProxyHeader(std::string_view(bytes).substr(0, header.bytes - 1));
  WARREN_CHECK(cut.kind == ProxyHeader::Kind::kNeedMore);
  return 0;
}
