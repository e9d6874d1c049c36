#include "server/standby/site_credentials.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <array>
#include <memory>

namespace warren::server {
namespace {

template <auto kFree>
struct FreeWith {
  void operator()(auto* pointer) const { kFree(pointer); }
};
template <typename T, auto kFree>
using Freed = std::unique_ptr<T, FreeWith<kFree>>;
using SiteKey = Freed<EVP_PKEY, EVP_PKEY_free>;
using SiteCertificate = Freed<X509, X509_free>;

// Anybody can get the public key from the listener, and test guesses of the secret with it.
constexpr int kKeyIterations = 10'000;
constexpr char kAuthorityName[] = "warren-site-authority";

SiteKey DeriveKey(const std::string& secret) {
  static constexpr unsigned char kSalt[] = "warren site key";
  std::array<unsigned char, 32> number{};
  PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()), kSalt, sizeof(kSalt),
                    kKeyIterations, EVP_sha256(), number.size(), number.data());
  number[0] = (number[0] & 0x7F) | 0x40;  // Above 0, and below the order of the curve.
  const Freed<BIGNUM, BN_clear_free> scalar(BN_bin2bn(number.data(), number.size(), nullptr));
  const Freed<EC_GROUP, EC_GROUP_free> curve(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1));
  const Freed<EC_POINT, EC_POINT_free> point(EC_POINT_new(curve.get()));
  std::array<unsigned char, 65> public_key{};
  const Freed<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> fields(OSSL_PARAM_BLD_new());
  const bool is_built =
      EC_POINT_mul(curve.get(), point.get(), scalar.get(), nullptr, nullptr, nullptr) == 1 &&
      EC_POINT_point2oct(curve.get(), point.get(), POINT_CONVERSION_UNCOMPRESSED, public_key.data(),
                         public_key.size(), nullptr) == public_key.size() &&
      OSSL_PARAM_BLD_push_utf8_string(fields.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) == 1 &&
      OSSL_PARAM_BLD_push_BN(fields.get(), OSSL_PKEY_PARAM_PRIV_KEY, scalar.get()) == 1 &&
      OSSL_PARAM_BLD_push_octet_string(fields.get(), OSSL_PKEY_PARAM_PUB_KEY, public_key.data(),
                                       public_key.size()) == 1;
  if (!is_built) return nullptr;
  const Freed<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(fields.get()));
  const Freed<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr));
  EVP_PKEY* key = nullptr;
  if (EVP_PKEY_fromdata_init(context.get()) == 1)
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_KEYPAIR, parameters.get());
  return SiteKey(key);
}

bool SetCommonName(X509_NAME* name, const char* text) {
  return X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC,
                                    reinterpret_cast<const unsigned char*>(text), -1, -1, 0) == 1;
}

// It never expires, so that the clocks of the sites do not matter.
SiteCertificate Certify(EVP_PKEY* key, const char* name, int extension_id, const char* value) {
  SiteCertificate made(X509_new());
  const Freed<X509_EXTENSION, X509_EXTENSION_free> extension(
      X509V3_EXT_conf_nid(nullptr, nullptr, extension_id, value));
  X509* const to = made.get();
  const bool is_made =
      to != nullptr && extension != nullptr && X509_set_version(to, X509_VERSION_3) == 1 &&
      ASN1_INTEGER_set(X509_get_serialNumber(to), extension_id) == 1 &&
      ASN1_TIME_set_string_X509(X509_getm_notBefore(to), "19700101000000Z") == 1 &&
      ASN1_TIME_set_string_X509(X509_getm_notAfter(to), "99991231235959Z") == 1 &&
      SetCommonName(X509_get_subject_name(to), name) &&
      SetCommonName(X509_get_issuer_name(to), kAuthorityName) && X509_set_pubkey(to, key) == 1 &&
      X509_add_ext(to, extension.get(), -1) == 1 && X509_sign(to, key, EVP_sha256()) > 0;
  return is_made ? std::move(made) : nullptr;
}

template <typename Write>
std::string PemText(Write write) {
  const Freed<BIO, BIO_free> memory(BIO_new(BIO_s_mem()));
  if (memory == nullptr || write(memory.get()) != 1) return "";
  std::string text(BIO_ctrl_pending(memory.get()), '\0');
  BIO_read(memory.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

}  // namespace

absl::StatusOr<SiteCredentials> DeriveSiteCredentials(const std::string& secret) {
  const SiteKey key = DeriveKey(secret);
  if (key == nullptr) return absl::InternalError("OpenSSL cannot make the key of the sites");
  const std::string host = std::string("DNS:") + kSiteCertificateName;
  const SiteCertificate authority =
      Certify(key.get(), kAuthorityName, NID_basic_constraints, "critical,CA:TRUE");
  const SiteCertificate own =
      Certify(key.get(), kSiteCertificateName, NID_subject_alt_name, host.c_str());
  if (authority == nullptr || own == nullptr)
    return absl::InternalError("OpenSSL cannot make the certificates of the sites");
  return SiteCredentials{
      .authority = PemText([&](BIO* to) { return PEM_write_bio_X509(to, authority.get()); }),
      .certificate = PemText([&](BIO* to) { return PEM_write_bio_X509(to, own.get()); }),
      .key = PemText([&](BIO* to) {
        return PEM_write_bio_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
      })};
}

}  // namespace warren::server
