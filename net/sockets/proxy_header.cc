#include "net/sockets/proxy_header.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

namespace warren::net {
namespace {

using Kind = ProxyHeader::Kind;

constexpr std::string_view kSignatureV2("\r\n\r\n\0\r\nQUIT\n", 12);
constexpr std::string_view kPrefixV1 = "PROXY ";
constexpr size_t kBytesV1Max = 107;  // With the line end.

ProxyHeader Malformed() { return {.kind = Kind::kMalformed}; }

// Formats the address like inet_ntop. Returns nullopt if it is invalid.
std::optional<std::string> Normal(int family, const void* bytes) {
  std::array<char, INET6_ADDRSTRLEN> text = {};
  if (inet_ntop(family, bytes, text.data(), text.size()) == nullptr) return std::nullopt;
  return std::string(text.data());
}

// ---- Version 1: text

std::optional<std::string> AddressV1(int family, std::string_view word) {
  std::array<unsigned char, sizeof(in6_addr)> bytes = {};
  const std::string text(word);  // Terminated by zero.
  if (inet_pton(family, text.c_str(), bytes.data()) != 1) return std::nullopt;
  return Normal(family, bytes.data());
}

std::optional<uint16_t> PortV1(std::string_view word) {
  uint16_t port = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), port);
  if (error != std::errc() || end != word.data() + word.size()) return std::nullopt;
  if (word.size() > 1 && word.front() == '0') return std::nullopt;
  return port;
}

std::string_view TakeWord(std::string_view* line) {
  const size_t space = line->find(' ');
  const std::string_view word = line->substr(0, space);
  line->remove_prefix(space == std::string_view::npos ? line->size() : space + 1);
  return word;
}

ProxyHeader ParseV1(std::string_view bytes) {
  const size_t end = bytes.substr(0, kBytesV1Max).find('\n');
  if (end == std::string_view::npos) {
    return bytes.size() >= kBytesV1Max ? Malformed() : ProxyHeader();
  }
  if (bytes[end - 1] != '\r') return Malformed();
  std::string_view line = bytes.substr(kPrefixV1.size(), end - 1 - kPrefixV1.size());
  ProxyHeader header{.kind = Kind::kProxied, .bytes = end + 1};
  const std::string_view protocol = TakeWord(&line);
  if (protocol == "UNKNOWN") {
    header.kind = Kind::kLocal;
    return header;
  }
  if (protocol != "TCP4" && protocol != "TCP6") return Malformed();
  const int family = protocol == "TCP4" ? AF_INET : AF_INET6;
  const auto source = AddressV1(family, TakeWord(&line));
  const auto destination = AddressV1(family, TakeWord(&line));
  const auto source_port = PortV1(TakeWord(&line));
  const auto destination_port = PortV1(TakeWord(&line));
  if (!source || !destination || !source_port || !destination_port || !line.empty()) {
    return Malformed();
  }
  header.source_address = *source;
  header.destination_address = *destination;
  header.source_port = *source_port;
  header.destination_port = *destination_port;
  return header;
}

// ---- Version 2: binary

constexpr size_t kFixedBytesV2 = 16;

uint16_t Big16(std::string_view bytes, size_t at) {
  return static_cast<uint16_t>((static_cast<unsigned char>(bytes[at]) << 8) |
                               static_cast<unsigned char>(bytes[at + 1]));
}

ProxyHeader ParseV2(std::string_view bytes) {
  if (bytes.size() < kFixedBytesV2) return {};
  const auto version_command = static_cast<unsigned char>(bytes[12]);
  const auto family_protocol = static_cast<unsigned char>(bytes[13]);
  const size_t length = Big16(bytes, 14);
  if (version_command >> 4 != 2 || (version_command & 0xf) > 1) return Malformed();
  if (kFixedBytesV2 + length > kProxyHeaderBytesMax) return Malformed();
  if (bytes.size() < kFixedBytesV2 + length) return {};

  ProxyHeader header{.kind = Kind::kLocal, .bytes = kFixedBytesV2 + length};
  constexpr unsigned char kTcp4 = 0x11;
  constexpr unsigned char kTcp6 = 0x21;
  const bool is_local = (version_command & 0xf) == 0;
  if (is_local || (family_protocol != kTcp4 && family_protocol != kTcp6)) return header;
  const int family = family_protocol == kTcp4 ? AF_INET : AF_INET6;
  const size_t address_bytes = family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr);
  const std::string_view body = bytes.substr(kFixedBytesV2, length);
  if (body.size() < 2 * address_bytes + 4) return Malformed();
  const auto source = Normal(family, body.data());
  const auto destination = Normal(family, body.data() + address_bytes);
  if (!source || !destination) return Malformed();
  header.kind = Kind::kProxied;
  header.source_address = *source;
  header.destination_address = *destination;
  header.source_port = Big16(body, 2 * address_bytes);
  header.destination_port = Big16(body, 2 * address_bytes + 2);
  return header;
}

bool BothBeginAlike(std::string_view bytes, std::string_view whole) {
  const size_t common = std::min(bytes.size(), whole.size());
  return bytes.substr(0, common) == whole.substr(0, common);
}

}  // namespace

ProxyHeader ParseProxyHeader(std::string_view bytes) {
  if (BothBeginAlike(bytes, kSignatureV2)) {
    return bytes.size() < kSignatureV2.size() ? ProxyHeader() : ParseV2(bytes);
  }
  if (BothBeginAlike(bytes, kPrefixV1)) {
    return bytes.size() < kPrefixV1.size() ? ProxyHeader() : ParseV1(bytes);
  }
  return Malformed();
}

}  // namespace warren::net
