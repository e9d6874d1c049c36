// ClientTls: the TLS settings for a connection that this process opens.
#pragma once

#include <string>

#include "base/secret.h"

namespace warren::net {

struct ClientTls {
  bool verify_peer = true;            // Verify the server's certificate and its host name.
  std::string ca_file = {};           // Empty: the system's certificate authorities.
  std::string certificate_file = {};  // Empty: no client certificate.
  std::string key_file = {};
  base::Secret key_password = {};
  bool allows_tls_1_2 = true;  // Otherwise only TLS 1.3.
  bool has_versions = false;   // The configuration lists versions.

  friend bool operator==(const ClientTls&, const ClientTls&) = default;
};

}  // namespace warren::net
