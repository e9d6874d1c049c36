// Peer: the other end of a connection.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

namespace warren::net {

struct Peer {
  std::string address;  // The client's address, also behind a proxy that sends PROXY headers.
  uint16_t port = 0;
  std::string local_address;
  uint16_t local_port = 0;
  bool is_loopback = false;  // Whether `address` is a loopback address.

  bool tls = false;
  std::string tls_version;       // "TLSv1.3"
  std::string tls_cipher;        // "TLS_AES_256_GCM_SHA384"
  std::string certificate_name;  // The user's name in the client's certificate. Empty: none.
};

// "127.0.0.1:5672", "[::1]:5672".
inline std::string EndText(const std::string& address, uint16_t port) {
  const bool is_v6 = address.contains(':');
  return is_v6 ? absl::StrCat("[", address, "]:", port) : absl::StrCat(address, ":", port);
}
// Returns RabbitMQ's name for the connection: "127.0.0.1:53712 -> 127.0.0.1:5672".
inline std::string NameOf(const Peer& peer) {
  return absl::StrCat(EndText(peer.address, peer.port), " -> ",
                      EndText(peer.local_address, peer.local_port));
}

}  // namespace warren::net
