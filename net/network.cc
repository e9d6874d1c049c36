#include "net/network.h"

#include <arpa/inet.h>

#include <string>

#include "absl/strings/numbers.h"

namespace warren::net {

std::optional<Network> Network::Parse(std::string_view text) {
  const size_t slash = text.find('/');
  std::string address(text.substr(0, slash));
  const bool is_v4 = !address.contains(':');
  if (is_v4) address.insert(0, "::ffff:");
  Network network;
  if (inet_pton(AF_INET6, address.c_str(), network.first_.data()) != 1) return std::nullopt;
  const uint32_t bits_max = is_v4 ? 32 : 128;
  uint32_t bits = bits_max;
  if (slash != std::string_view::npos &&
      (!absl::SimpleAtoi(std::string(text.substr(slash + 1)), &bits) || bits > bits_max)) {
    return std::nullopt;
  }
  network.prefix_bits_ = 128 - bits_max + bits;
  return network;
}

bool Network::Contains(std::string_view address) const {
  const std::optional<Network> other = Parse(address.substr(0, address.find('%')));
  if (!other) return false;
  for (uint32_t bit = 0; bit < prefix_bits_; ++bit) {
    if (((first_[bit / 8] ^ other->first_[bit / 8]) & (0x80U >> bit % 8)) != 0) return false;
  }
  return true;
}

}  // namespace warren::net
