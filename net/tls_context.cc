#include "net/tls_context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "net/revocation_lists.h"

namespace warren::net {
namespace {

// Returns OpenSSL's last error and clears its error queue.
std::string Complaint() {
  const unsigned long error = ERR_peek_last_error();  // NOLINT(google-runtime-int): OpenSSL's type.
  ERR_clear_error();
  if (error == 0) return "unknown reason";
  const char* const reason = ERR_reason_error_string(error);
  return reason != nullptr ? reason : absl::StrCat("error ", error);
}

int GivePassword(char* buffer, int size, int /*for_writing*/, void* secret) {
  const std::string& password = static_cast<const base::Secret*>(secret)->Reveal();
  const int length = std::min(size, static_cast<int>(password.size()));
  std::copy_n(password.data(), length, buffer);
  return length;
}

absl::Status LoadFiles(SSL_CTX* context, const TlsSettings& settings) {
  const auto refused = [&settings](const char* key, const std::string& file) {
    return absl::InvalidArgumentError(
        absl::StrCat(settings.section, ".", key, " '", file, "': ", Complaint()));
  };
  if (SSL_CTX_use_certificate_chain_file(context, settings.certificate_file.c_str()) != 1) {
    return refused("certfile", settings.certificate_file);
  }
  SSL_CTX_set_default_passwd_cb(context, &GivePassword);
  SSL_CTX_set_default_passwd_cb_userdata(context,
                                         const_cast<base::Secret*>(&settings.key_password));
  const int key = SSL_CTX_use_PrivateKey_file(context, settings.key_file.c_str(), SSL_FILETYPE_PEM);
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (key != 1) return refused("keyfile", settings.key_file);
  if (settings.ca_file.empty()) return absl::OkStatus();
  if (SSL_CTX_load_verify_file(context, settings.ca_file.c_str()) != 1) {
    return refused("cacertfile", settings.ca_file);
  }
  if (settings.verify_peer) {
    // Sends the names of the accepted authorities to clients.
    STACK_OF(X509_NAME)* const names = SSL_load_client_CA_file(settings.ca_file.c_str());
    if (names == nullptr) return refused("cacertfile", settings.ca_file);
    SSL_CTX_set_client_CA_list(context, names);
  }
  return absl::OkStatus();
}

absl::Status SetCiphers(SSL_CTX* context, const TlsSettings& settings) {
  if (settings.ciphers.empty()) return absl::OkStatus();
  // TLS 1.3 has a separate list with other names.
  std::vector<std::string> suites;
  std::vector<std::string> older;
  for (const std::string& cipher : settings.ciphers) {
    (cipher.starts_with("TLS_") ? suites : older).push_back(cipher);
  }
  const auto refused = [&settings](const std::vector<std::string>& names) {
    return absl::InvalidArgumentError(
        absl::StrCat(settings.section, ".ciphers: ", absl::StrJoin(names, ":"), ": ", Complaint()));
  };
  if (!suites.empty() &&
      SSL_CTX_set_ciphersuites(context, absl::StrJoin(suites, ":").c_str()) != 1) {
    return refused(suites);
  }
  if (!older.empty() && SSL_CTX_set_cipher_list(context, absl::StrJoin(older, ":").c_str()) != 1) {
    return refused(older);
  }
  return absl::OkStatus();
}

void SetVersions(SSL_CTX* context, const TlsSettings& settings) {
  const auto speaks = [&settings](TlsVersion version) {
    const auto& versions = settings.versions;
    return std::find(versions.begin(), versions.end(), version) != versions.end();
  };
  SSL_CTX_set_min_proto_version(context,
                                speaks(TlsVersion::k1_2) ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context,
                                speaks(TlsVersion::k1_3) ? TLS1_3_VERSION : TLS1_2_VERSION);
}

void SetBehaviour(SSL_CTX* context, const TlsSettings& settings) {
  uint64_t options = SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF;
  if (settings.honor_cipher_order) options |= SSL_OP_CIPHER_SERVER_PREFERENCE;
  if (settings.verify_peer) {
    // A resumed session would skip the check of the certificate.
    options |= SSL_OP_NO_TICKET;
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
  }
  SSL_CTX_set_options(context, options);
  // Idle connections need no buffers.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  int verify = SSL_VERIFY_NONE;
  if (settings.verify_peer) verify = SSL_VERIFY_PEER | SSL_VERIFY_CLIENT_ONCE;
  if (settings.fail_if_no_peer_certificate) verify |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_CTX_set_verify(context, verify, nullptr);
  SSL_CTX_set_verify_depth(context, settings.depth);
  constexpr std::array<unsigned char, 6> kId = {'w', 'a', 'r', 'r', 'e', 'n'};
  SSL_CTX_set_session_id_context(context, kId.data(), kId.size());
}

}  // namespace

absl::StatusOr<std::shared_ptr<const TlsContext>> TlsContext::Load(const TlsSettings& settings) {
  ERR_clear_error();
  SSL_CTX* context = SSL_CTX_new(TLS_server_method());
  if (context == nullptr) return absl::InternalError(absl::StrCat("TLS: ", Complaint()));
  absl::Cleanup free_it = [&context] { SSL_CTX_free(context); };
  SetVersions(context, settings);
  SetBehaviour(context, settings);
  WARREN_RETURN_IF_ERROR(SetCiphers(context, settings));
  WARREN_RETURN_IF_ERROR(LoadFiles(context, settings));
  std::unique_ptr<const RevocationLists> revocations;
  if (settings.revocation_check != RevocationCheck::kNone) {
    WARREN_ASSIGN_OR_RETURN(revocations, RevocationLists::Load(settings));
  }
  return std::shared_ptr<const TlsContext>(
      new TlsContext(std::exchange(context, nullptr), settings, std::move(revocations)));
}

TlsContext::TlsContext(SSL_CTX* context, TlsSettings settings,
                       std::unique_ptr<const RevocationLists> revocations)
    : context_(context), settings_(std::move(settings)), revocations_(std::move(revocations)) {}
TlsContext::~TlsContext() { SSL_CTX_free(context_); }

absl::Status TlsSlot::Reload(const TlsSettings& settings) {
  auto loaded = TlsContext::Load(settings);
  if (!loaded.ok()) return loaded.status();
  const absl::MutexLock lock(&mutex_);
  context_ = *std::move(loaded);
  return absl::OkStatus();
}

}  // namespace warren::net
