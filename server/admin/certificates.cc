#include "server/admin/certificates.h"

#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <memory>

#include "server/config/protocols.h"

namespace warren::server {

const net::TlsSettings* TlsOf(std::string_view protocol, const Config& config) {
  for (const ProtocolEntry& each : AllProtocols()) {
    if (protocol == each.tls_listener) return &(config.*each.tls);
  }
  if (protocol == "https/prometheus") return &config.http_tls;
  return protocol == "https" ? &config.management_tls : nullptr;
}

std::optional<absl::Time> ExpiryOf(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "r"),
                                                             &std::fclose);
  if (file == nullptr) return std::nullopt;
  std::optional<absl::Time> first;
  while (true) {
    const std::unique_ptr<X509, void (*)(X509*)> certificate(
        PEM_read_X509(file.get(), nullptr, nullptr, nullptr), &X509_free);
    std::tm expires = {};
    if (certificate == nullptr ||
        ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &expires) != 1) {
      return first;
    }
    const absl::Time time = absl::FromTM(expires, absl::UTCTimeZone());
    first = first ? std::min(*first, time) : time;
  }
}

}  // namespace warren::server
