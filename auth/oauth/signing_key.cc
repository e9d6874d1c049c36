#include "auth/oauth/signing_key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/secret.h"

namespace warren::auth::oauth {
namespace {

constexpr size_t kKeysMax = 100;
constexpr int kRsaBitsMin = 2048;  // RFC 7518, section 3.3.
constexpr size_t kSecretBytesMin = 32;

struct Algorithm {
  std::string_view name;
  std::string_view key_type;
  const char* digest = nullptr;
  size_t number_bytes = 0;  // ECDSA: the size of each half of a signature.
};
constexpr std::array<Algorithm, 13> kAlgorithms = {{{"RS256", "RSA", "SHA256"},
                                                    {"RS384", "RSA", "SHA384"},
                                                    {"RS512", "RSA", "SHA512"},
                                                    {"PS256", "RSA", "SHA256"},
                                                    {"PS384", "RSA", "SHA384"},
                                                    {"PS512", "RSA", "SHA512"},
                                                    {"ES256", "prime256v1", "SHA256", 32},
                                                    {"ES384", "secp384r1", "SHA384", 48},
                                                    {"ES512", "secp521r1", "SHA512", 66},
                                                    {"EdDSA", "ED25519"},
                                                    {"HS256", "HMAC", "SHA256"},
                                                    {"HS384", "HMAC", "SHA384"},
                                                    {"HS512", "HMAC", "SHA512"}}};

template <typename T>
std::unique_ptr<T, void (*)(T*)> Own(T* object, void (*free)(T*)) {
  return {object, free};
}

const unsigned char* BytesOf(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

BIGNUM* NumberOf(std::string_view bytes) {
  return BN_bin2bn(BytesOf(bytes), static_cast<int>(bytes.size()), nullptr);
}

EVP_PKEY* BuildKey(const char* type, OSSL_PARAM_BLD* builder) {
  const auto parameters = Own(OSSL_PARAM_BLD_to_param(builder), OSSL_PARAM_free);
  const auto context = Own(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (parameters != nullptr && EVP_PKEY_fromdata_init(context.get()) == 1) {
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  }
  return key;
}

// Returns null if the key is invalid.
EVP_PKEY* KeyOfJwk(const json::object& jwk) {
  const auto member = [&jwk](std::string_view name) {
    const std::string text = TextIn(jwk, name);  // Some providers add padding.
    return DecodeBase64Url(text.substr(0, text.find('='))).value_or("");
  };
  const std::string type = TextIn(jwk, "kty");
  const std::string curve = TextIn(jwk, "crv");
  const auto builder = Own(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (type == "RSA") {
    const auto n = Own(NumberOf(member("n")), BN_free);
    const auto e = Own(NumberOf(member("e")), BN_free);
    if (BN_num_bits(n.get()) < kRsaBitsMin || BN_num_bits(e.get()) < 2) return nullptr;
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
    return BuildKey("RSA", builder.get());
  }
  if (type == "EC") {
    const std::string point = "\x04" + member("x") + member("y");
    OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                     point.size());
    return BuildKey("EC", builder.get());
  }
  const std::string raw = member(type == "oct" ? "k" : "x");
  if (type == "OKP" && curve == "Ed25519") {
    return EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, BytesOf(raw), raw.size());
  }
  if (type != "oct" || raw.size() < kSecretBytesMin) return nullptr;
  return EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, nullptr, BytesOf(raw), raw.size());
}

// Converts the two numbers of an ECDSA signature to the form that OpenSSL expects.
std::string ToDer(std::string_view signature, size_t number_bytes) {
  if (signature.size() != 2 * number_bytes) return "";
  const auto numbers = Own(ECDSA_SIG_new(), ECDSA_SIG_free);
  ECDSA_SIG_set0(numbers.get(), NumberOf(signature.substr(0, number_bytes)),
                 NumberOf(signature.substr(number_bytes)));
  std::string der(static_cast<size_t>(std::max(i2d_ECDSA_SIG(numbers.get(), nullptr), 0)), '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  return !der.empty() && i2d_ECDSA_SIG(numbers.get(), &end) > 0 ? der : "";
}

bool HasValidMac(const Token& token, const Algorithm& algorithm, EVP_PKEY* key) {
  const auto context = Own(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  std::string mac(EVP_MAX_MD_SIZE, '\0');
  size_t size = mac.size();
  return EVP_DigestSignInit_ex(context.get(), nullptr, algorithm.digest, nullptr, nullptr, key,
                               nullptr) == 1 &&
         EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(mac.data()), &size,
                        BytesOf(token.signed_text), token.signed_text.size()) == 1 &&
         base::Secret(mac.substr(0, size)) == base::Secret(token.signature);
}

bool HasValidSignature(const Token& token, const Algorithm& algorithm, EVP_PKEY* key) {
  if (algorithm.key_type == "HMAC") return HasValidMac(token, algorithm, key);
  const auto context = Own(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* options = nullptr;
  if (EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest, nullptr, nullptr, key,
                              nullptr) != 1) {
    return false;
  }
  if (algorithm.name.starts_with("PS") &&
      EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) != 1) {
    return false;
  }
  const std::string signature = algorithm.number_bytes == 0
                                    ? token.signature
                                    : ToDer(token.signature, algorithm.number_bytes);
  return EVP_DigestVerify(context.get(), BytesOf(signature), signature.size(),
                          BytesOf(token.signed_text), token.signed_text.size()) == 1;
}

}  // namespace

absl::StatusOr<SigningKey> SigningKey::Adopt(EVP_PKEY* key, std::string algorithm) {
  SigningKey result;
  result.key_.reset(key, EVP_PKEY_free);
  result.algorithm_ = std::move(algorithm);
  std::array<char, 64> curve = {};
  if (key != nullptr && EVP_PKEY_is_a(key, "EC") == 1) {
    EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr);
  }
  for (const Algorithm& each : kAlgorithms) {
    if (key == nullptr) break;
    if (each.key_type == curve.data() || EVP_PKEY_is_a(key, std::string(each.key_type).c_str())) {
      result.type_ = each.key_type;
    }
  }
  ERR_clear_error();
  if (!result.type_.empty() && (result.type_ != "RSA" || EVP_PKEY_get_bits(key) >= kRsaBitsMin)) {
    return result;
  }
  return absl::InvalidArgumentError(
      "expected a public key or a certificate as PEM, or a JSON Web Key: RSA of at least 2048 "
      "bits, P-256, P-384, P-521, Ed25519, or a secret of at least 32 bytes");
}

absl::StatusOr<SigningKey> SigningKey::FromJwk(const json::object& jwk) {
  return Adopt(KeyOfJwk(jwk), TextIn(jwk, "alg"));
}

absl::StatusOr<SigningKey> SigningKey::FromText(std::string_view text) {
  if (const std::optional<json::object> jwk = ParseObject(text)) return FromJwk(*jwk);
  const auto open = [text] {
    return Own(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_vfree);
  };
  // Without this function, OpenSSL would ask for a password on the terminal.
  pem_password_cb* const no_password = [](char*, int, int, void*) { return -1; };
  const auto certificate =
      Own(PEM_read_bio_X509(open().get(), nullptr, no_password, nullptr), X509_free);
  return Adopt(certificate != nullptr
                   ? X509_get_pubkey(certificate.get())
                   : PEM_read_bio_PUBKEY(open().get(), nullptr, no_password, nullptr),
               "");
}

absl::Status SigningKey::Verify(const Token& token) const {
  const auto* const algorithm = std::ranges::find(kAlgorithms, token.algorithm, &Algorithm::name);
  if (algorithm == kAlgorithms.end() || algorithm->key_type != type_ ||
      (!algorithm_.empty() && algorithm_ != token.algorithm)) {
    return absl::UnauthenticatedError(
        absl::StrCat("the token's algorithm ", Quoted(token.algorithm), " does not fit its key"));
  }
  if (HasValidSignature(token, *algorithm, key_.get())) return absl::OkStatus();
  ERR_clear_error();
  return absl::UnauthenticatedError("the token's signature is wrong");
}

absl::StatusOr<KeySet> ParseKeySet(const json::object& document) {
  const json::value* const list = document.if_contains("keys");
  if (list == nullptr || !list->is_array() || list->get_array().size() > kKeysMax) {
    return absl::UnavailableError(absl::StrCat("expected a list of up to ", kKeysMax, " keys"));
  }
  KeySet keys;
  for (const json::value& each : list->get_array()) {
    const json::object* const jwk = each.if_object();
    if (jwk == nullptr || TextIn(*jwk, "kty") == "oct" || TextIn(*jwk, "use") == "enc") continue;
    absl::StatusOr<SigningKey> key = SigningKey::FromJwk(*jwk);
    if (key.ok()) keys.emplace(TextIn(*jwk, "kid"), *std::move(key));
  }
  if (keys.empty()) return absl::UnavailableError("the list has no usable public key");
  return keys;
}

bool IsAlgorithm(std::string_view name) {
  return std::ranges::count(kAlgorithms, name, &Algorithm::name) > 0;
}

}  // namespace warren::auth::oauth
