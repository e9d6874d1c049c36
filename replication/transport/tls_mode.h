// TlsMode: the steps between plaintext and TLS for a node that has a certificate.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::replication {

// Nodes in neighbouring modes can communicate, and so can a node in kAccept and one without a
// certificate. A node never falls back to plaintext after a failed TLS handshake.
enum class TlsMode : uint8_t {
  kAccept,   // Accepts both protocols, and connects with plaintext.
  kConnect,  // Accepts both protocols, and connects with TLS.
  kRequire,  // Accepts only TLS, and connects with TLS.
};

constexpr std::string_view Name(TlsMode mode) {
  if (mode == TlsMode::kAccept) return "accept";
  return mode == TlsMode::kConnect ? "connect" : "require";
}

}  // namespace warren::replication
