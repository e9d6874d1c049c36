#include "server/admin/certificates.h"

#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <memory>

#include "server/config/protocols.h"

namespace warren::server {

CertificateFiles CertificatesOf(std::string_view protocol, const Config& config) {
  const auto of = [](const auto& settings) {
    return CertificateFiles{.certificate = settings.certificate_file,
                            .authority = settings.ca_file};
  };
  for (const ProtocolEntry& each : AllProtocols()) {
    if (protocol == each.tls_listener) return of(config.*each.tls);
  }
  if (protocol == "https/prometheus") return of(config.http_tls);
  if (protocol == "https") return of(config.management_tls);
  if (protocol == "clustering") return of(config.cluster);
  return protocol == "admin" ? of(config.admin) : CertificateFiles();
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
