#include "net/revocation_lists.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"

namespace warren::net {
namespace {

// `openssl rehash` gives lists the extensions .r0, .r1 and so on.
bool ShouldBeList(const std::filesystem::path& file, const std::string& bytes) {
  const std::string extension = file.extension().string();
  const bool is_hashed =
      extension.size() == 3 && extension[1] == 'r' && extension[2] >= '0' && extension[2] <= '9';
  return is_hashed || extension == ".crl" || bytes.contains("BEGIN X509 CRL");
}

absl::Status ReadListsOf(const std::string& key, const std::string& directory,
                         std::vector<RevocationList>* lists) {
  std::error_code error;
  for (std::filesystem::directory_iterator each(directory, error), end; !error && each != end;
       each.increment(error)) {
    if (std::error_code ignored; !each->is_regular_file(ignored)) continue;
    std::ostringstream read;
    read << std::ifstream(each->path(), std::ios::binary).rdbuf();
    const std::string bytes = read.str();
    const std::vector<RevocationList> decoded = DecodeRevocationLists(bytes);
    if (decoded.empty() && ShouldBeList(each->path(), bytes)) {
      return absl::InvalidArgumentError(absl::StrCat(
          key, ": '", each->path().string(), "' is no readable revocation list in PEM or DER"));
    }
    lists->insert(lists->end(), decoded.begin(), decoded.end());
  }
  if (!error) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(key, " '", directory, "': ", error.message()));
}

// Returns the HTTP addresses among the certificate's distribution points.
std::vector<std::string> ListAddressesOf(X509* certificate) {
  auto* const points = static_cast<CRL_DIST_POINTS*>(
      X509_get_ext_d2i(certificate, NID_crl_distribution_points, nullptr, nullptr));
  std::vector<std::string> urls;
  for (int i = 0; i < sk_DIST_POINT_num(points); ++i) {
    const DIST_POINT_NAME* const point = sk_DIST_POINT_value(points, i)->distpoint;
    if (point == nullptr || point->type != 0) continue;
    for (int j = 0; j < sk_GENERAL_NAME_num(point->name.fullname); ++j) {
      const GENERAL_NAME* const name = sk_GENERAL_NAME_value(point->name.fullname, j);
      if (name->type != GEN_URI) continue;
      const ASN1_STRING* const text = name->d.uniformResourceIdentifier;
      std::string url(text->data, text->data + text->length);
      if (url.starts_with("http://") || url.starts_with("https://")) urls.push_back(std::move(url));
    }
  }
  CRL_DIST_POINTS_free(points);
  return urls;
}

// Records the worst error, and lets OpenSSL continue: an expired list still names revocations.
int RecordError(int is_ok, X509_STORE_CTX* context) {
  if (is_ok == 1) return 1;
  auto* const worst = static_cast<int*>(X509_STORE_CTX_get_app_data(context));
  const int error = X509_STORE_CTX_get_error(context);
  const int depth = X509_STORE_CTX_get_error_depth(context);
  const bool is_authority = depth == sk_X509_num(X509_STORE_CTX_get0_chain(context)) - 1;
  if (error == X509_V_ERR_CERT_REVOKED || (*worst == X509_V_OK && !is_authority)) *worst = error;
  return 1;
}

// Returns X509_V_OK if current lists cover the chain and do not name its certificates.
int CompareWithLists(X509_STORE* trusted, const std::vector<X509*>& chain,
                     const std::vector<RevocationList>& lists, RevocationCheck check) {
  STACK_OF(X509)* const certificates = sk_X509_new_null();
  STACK_OF(X509_CRL)* const crls = sk_X509_CRL_new_null();
  X509_STORE_CTX* const context = X509_STORE_CTX_new();
  const absl::Cleanup free_all = [=] {
    X509_STORE_CTX_free(context);
    sk_X509_CRL_free(crls);
    sk_X509_free(certificates);
  };
  bool is_set = certificates != nullptr && crls != nullptr && context != nullptr;
  for (X509* const each : chain) is_set = is_set && sk_X509_push(certificates, each) > 0;
  for (const auto& each : lists) is_set = is_set && sk_X509_CRL_push(crls, each.get()) > 0;
  if (!is_set || X509_STORE_CTX_init(context, trusted, chain.front(), certificates) != 1)
    return X509_V_ERR_OUT_OF_MEM;
  X509_STORE_CTX_set0_crls(context, crls);
  X509_STORE_CTX_set_flags(context, X509_V_FLAG_CRL_CHECK);
  if (check != RevocationCheck::kPeer) X509_STORE_CTX_set_flags(context, X509_V_FLAG_CRL_CHECK_ALL);
  int worst = X509_V_OK;
  X509_STORE_CTX_set_app_data(context, &worst);
  X509_STORE_CTX_set_verify_cb(context, &RecordError);
  const bool has_run = X509_verify_cert(context) == 1;
  return has_run || worst != X509_V_OK ? worst : X509_V_ERR_UNSPECIFIED;
}

}  // namespace

absl::StatusOr<std::unique_ptr<const RevocationLists>> RevocationLists::Load(
    const TlsSettings& settings) {
  std::unique_ptr<RevocationLists> lists(new RevocationLists(settings.revocation_check));
  if (settings.revocation_sources.empty()) lists->download_wait_ = RevocationSource().wait;
  for (const auto& [name, source] : settings.revocation_sources) {
    if (source.kind == RevocationSource::Kind::kHttp) {
      lists->download_wait_ = source.wait;
      continue;
    }
    const std::string key = absl::StrCat(settings.section, ".crl_sources.", name, ".path");
    WARREN_RETURN_IF_ERROR(ReadListsOf(key, source.directory, &lists->stored_));
  }
  return lists;
}

RevocationVerdict RevocationLists::Check(X509_STORE* trusted,
                                         const std::vector<X509*>& chain) const {
  std::vector<RevocationList> lists = stored_;
  bool is_pending = false;
  std::string failures;
  const size_t checked = check_ == RevocationCheck::kPeer ? 1 : chain.size();
  for (size_t i = 0; download_wait_ && i < checked && i + 1 < chain.size(); ++i) {
    for (const std::string& url : ListAddressesOf(chain[i])) {
      const auto found = ListDownloads::OfProcess().Find(url, chain[i + 1], *download_wait_);
      if (found.list != nullptr) lists.push_back(found.list);
      is_pending |= found.is_pending;
      if (!found.failure.empty()) absl::StrAppend(&failures, "; ", url, ": ", found.failure);
    }
  }
  const int error = CompareWithLists(trusted, chain, lists, check_);
  ERR_clear_error();
  const std::string reason = X509_verify_cert_error_string(error);
  if (error == X509_V_ERR_CERT_REVOKED) return {.error = error, .reason = reason};
  if (is_pending) return {.is_pending = true};
  if (error == X509_V_OK) return {};
  return {.error = check_ == RevocationCheck::kBestEffort ? X509_V_OK : error,
          .reason = reason + failures};
}

}  // namespace warren::net
