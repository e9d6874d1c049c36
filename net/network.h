// Network: a range of IP addresses.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::net {

// An IPv4 address and its IPv6 form, such as ::ffff:10.0.0.1, are the same address.
class Network {
 public:
  // Parses "10.0.0.0/8", "fd00::/8", or a single address.
  static std::optional<Network> Parse(std::string_view text);

  // Returns false if `address` is malformed. Ignores its zone, such as "%eth0".
  bool Contains(std::string_view address) const;

 private:
  std::array<uint8_t, 16> first_{};
  uint32_t prefix_bits_ = 0;
};

}  // namespace warren::net
