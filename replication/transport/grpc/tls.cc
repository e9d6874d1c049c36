#include "replication/transport/grpc/tls.h"

#include <arpa/inet.h>
#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"

namespace warren::replication {
namespace {

// Errors never contain the file's content, since it may be a key.
absl::Status CheckPem(const std::string& path, const char* what) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return absl::NotFoundError(absl::StrCat("cannot read ", what, " ", path));
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  if (!text.contains("-----BEGIN ")) {
    return absl::InvalidArgumentError(absl::StrCat(what, " ", path, " is not in PEM form"));
  }
  return absl::OkStatus();
}

void Configure(const std::shared_ptr<grpc::experimental::CertificateProviderInterface>& provider,
               grpc::experimental::TlsCredentialsOptions* options) {
  options->set_certificate_provider(provider);
  options->watch_root_certs();
  options->watch_identity_key_cert_pairs();
  // The certificate chain is verified anyway; the name is checked in the handshake.
  options->set_certificate_verifier(
      std::make_shared<grpc::experimental::NoOpCertificateVerifier>());
  options->set_check_call_host(false);
}

std::string Asn1Text(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<size_t>(ASN1_STRING_length(text))};
}

// Returns the same names as NamesInCertificate() does on the other node.
std::vector<std::string> NamesOfOwnCertificate(X509* certificate) {
  std::vector<std::string> names;
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> alternatives(
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(alternatives.get()); ++i) {
    int type = 0;
    const auto* const value = static_cast<const ASN1_STRING*>(
        GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(alternatives.get(), i), &type));
    if (type == GEN_DNS || type == GEN_EMAIL || type == GEN_URI) names.push_back(Asn1Text(value));
    if (type != GEN_IPADD) continue;
    const std::string bytes = Asn1Text(value);
    if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) continue;
    std::array<char, INET6_ADDRSTRLEN> text = {};
    inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(),
              text.size());
    names.emplace_back(text.data());
  }
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  const int common_name = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (names.empty() && common_name >= 0) {
    names.push_back(Asn1Text(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, common_name))));
  }
  return names;
}

}  // namespace

PeerCredentials PlaintextCredentials() {
  return {grpc::InsecureChannelCredentials(), grpc::InsecureServerCredentials()};
}

absl::StatusOr<PeerCredentials> TlsCredentials(const TlsFiles& files) {
  WARREN_RETURN_IF_ERROR(CheckPem(files.certificate, "certificate"));
  WARREN_RETURN_IF_ERROR(CheckPem(files.private_key, "private key"));
  WARREN_RETURN_IF_ERROR(CheckPem(files.authorities, "authorities"));
  const auto seconds =
      static_cast<unsigned>(std::max(int64_t{1}, absl::ToInt64Seconds(files.reload_interval)));
  const auto provider = std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(
      files.private_key, files.certificate, files.authorities, seconds);
  grpc::experimental::TlsChannelCredentialsOptions client;
  Configure(provider, &client);
  grpc::experimental::TlsServerCredentialsOptions server(provider);
  Configure(provider, &server);
  server.set_cert_request_type(GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  return PeerCredentials{grpc::experimental::TlsCredentials(client),
                         grpc::experimental::TlsServerCredentials(server)};
}

CertificateNames NamesInCertificate(const grpc::AuthContext& context) {
  std::vector<std::string> names;
  for (const char* property : {GRPC_X509_SAN_PROPERTY_NAME, GRPC_X509_CN_PROPERTY_NAME}) {
    for (const grpc::string_ref& name : context.FindPropertyValues(property)) {
      names.emplace_back(name.data(), name.size());
    }
    if (!names.empty()) break;
  }
  return names;
}

bool UsesTls(const grpc::AuthContext* context) {
  if (context == nullptr) return false;
  const auto types = context->FindPropertyValues(GRPC_TRANSPORT_SECURITY_TYPE_PROPERTY_NAME);
  return !types.empty() && types.front() != "insecure";
}

absl::Status CheckCertificateName(const std::string& path, const std::string& node_name) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "r"), BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      file == nullptr ? nullptr : PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr),
      X509_free);
  ERR_clear_error();
  if (certificate == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(path, " contains no certificate"));
  }
  const std::vector<std::string> names = NamesOfOwnCertificate(certificate.get());
  if (std::find(names.begin(), names.end(), node_name) != names.end()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the certificate in ", path, " is for ",
                   names.empty() ? "no name" : absl::StrJoin(names, ", "),
                   ", so other nodes would refuse this node. Add '", node_name,
                   "' to its subject alternative names; wildcards are not accepted"));
}

}  // namespace warren::replication
