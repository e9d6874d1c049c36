// Settings of listeners, sockets and TLS. server/config reads them from the configuration file.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "base/secret.h"

namespace warren::net {

// The address of a listener. An empty address means all IPv6 and IPv4 addresses.
struct Endpoint {
  std::string address;
  uint16_t port = 0;           // 0: any free port.
  std::string ToText() const;  // "5672", "127.0.0.1:5672", "[::1]:5672".
  // The same for gRPC, which requires an address: "[::]:25672" means all addresses.
  std::string ToListenText() const;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

struct ListenerSettings {
  std::string name;  // For reports, such as "default".
  std::string key;   // The configuration key, for errors: "listeners.tcp.default".
  Endpoint endpoint;
  bool tls = false;
};

// For all sockets of a server.
struct SocketSettings {
  // Each connection must begin with a PROXY header.
  bool proxy_protocol = false;

  // The time from accepting a connection until it is open: PROXY header, TLS and authentication.
  absl::Duration handshake_timeout = absl::Seconds(10);
  // Maximum time for the TLS handshake, within handshake_timeout.
  absl::Duration tls_handshake_timeout = absl::Seconds(5);
  // Maximum number of connections per client address whose handshake is not complete. 0: no limit.
  uint32_t half_open_per_address_max = 512;

  int backlog = 1024;
  bool nodelay = true;
  bool keepalive = false;
  // If true and the timeout is zero, failed connections are reset instead of closed normally.
  bool linger = true;
  absl::Duration linger_timeout = absl::ZeroDuration();
  std::optional<uint32_t> receive_buffer_bytes;  // Unset: the kernel decides.
  std::optional<uint32_t> send_buffer_bytes;
};

enum class TlsVersion : uint8_t { k1_2, k1_3 };  // NOLINT(readability-identifier-naming)

// The part of a certificate that contains the user's name.
enum class CertificateName : uint8_t { kDistinguishedName, kCommonName, kAlternativeName };
enum class AlternativeNameType : uint8_t { kDns, kIp, kEmail, kUri, kOther };

// Which certificates of a client's chain are compared with revocation lists.
enum class RevocationCheck : uint8_t {
  kNone,
  kChain,
  kPeer,        // Only the client's own.
  kBestEffort,  // Like kChain, but a certificate without a current list is accepted.
};

struct RevocationSource {
  enum class Kind : uint8_t { kUnset, kHttp, kDirectory };
  Kind kind = Kind::kUnset;
  std::string directory;
  absl::Duration wait = absl::Seconds(5);  // How long a handshake waits for a download.
};

struct TlsSettings {
  // The configuration section. Errors name it, for example "ssl_options.certfile".
  std::string section = "ssl_options";
  std::string ca_file;
  std::string certificate_file;
  std::string key_file;
  base::Secret key_password;
  bool verify_peer = false;
  bool fail_if_no_peer_certificate = false;
  int depth = 1;
  std::vector<TlsVersion> versions = {TlsVersion::k1_2, TlsVersion::k1_3};
  std::vector<std::string> ciphers;  // OpenSSL's names. Empty: OpenSSL's default.
  bool honor_cipher_order = true;
  RevocationCheck revocation_check = RevocationCheck::kNone;
  std::map<std::string, RevocationSource> revocation_sources;  // By name. Empty: HTTP.

  CertificateName login_from = CertificateName::kDistinguishedName;
  AlternativeNameType login_alternative_name = AlternativeNameType::kDns;
  uint32_t login_alternative_name_index = 0;
};

}  // namespace warren::net
