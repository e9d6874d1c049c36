#include "cluster/access/password.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <memory>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace warren::cluster {
namespace {

struct Algorithm {
  HashAlgorithm id;
  std::string_view name;
  const EVP_MD* (*digest)();
  size_t digest_bytes;
};

constexpr Algorithm kAlgorithms[] = {
    {HashAlgorithm::kSha256, "rabbit_password_hashing_sha256", EVP_sha256, 32},
    {HashAlgorithm::kSha512, "rabbit_password_hashing_sha512", EVP_sha512, 64},
    {HashAlgorithm::kMd5, "rabbit_password_hashing_md5", EVP_md5, 16},
};

const Algorithm& Find(HashAlgorithm id) {
  const auto* at = std::find_if(std::begin(kAlgorithms), std::end(kAlgorithms),
                                [id](const Algorithm& each) { return each.id == id; });
  return at == std::end(kAlgorithms) ? kAlgorithms[0] : *at;
}

// Returns the salt and the digest. Returns an empty string if the library refuses, for example if a
// policy forbids MD5.
std::string SaltAndDigest(const Algorithm& algorithm, std::string_view salt,
                          std::string_view password) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        EVP_MD_CTX_free);
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned int size = 0;
  if (context == nullptr || EVP_DigestInit_ex(context.get(), algorithm.digest(), nullptr) != 1 ||
      EVP_DigestUpdate(context.get(), salt.data(), salt.size()) != 1 ||
      EVP_DigestUpdate(context.get(), password.data(), password.size()) != 1 ||
      EVP_DigestFinal_ex(context.get(), reinterpret_cast<unsigned char*>(digest.data()), &size) !=
          1) {
    return {};
  }
  return std::string(salt) + digest.substr(0, size);
}

}  // namespace

absl::StatusOr<PasswordHash> HashPassword(const base::Secret& password, HashAlgorithm algorithm,
                                          Salt salt) {
  if (password.empty()) return absl::InvalidArgumentError("the password is blank");
  if (algorithm == HashAlgorithm::kMd5) {
    return absl::InvalidArgumentError("MD5 is not supported for new passwords");
  }
  return PasswordHash{
      .algorithm = algorithm,
      .bytes = SaltAndDigest(Find(algorithm), {salt.data(), salt.size()}, password.Reveal())};
}

absl::Status PasswordRule::Check(const base::Secret& password) const {
  if (password.Reveal().size() < bytes_min) {
    return absl::InvalidArgumentError(
        absl::StrCat("minimum required password length is ", bytes_min));
  }
  if (pattern == nullptr || pattern->Matches(password.Reveal())) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "provided password does not match the validator regular expression");
}

bool VerifyPassword(const PasswordHash& hash, const base::Secret& password) {
  const Algorithm& algorithm = Find(hash.algorithm);
  if (!HasRightLength(hash)) return VerifyUnknownUser(password);
  const std::string_view salt = std::string_view(hash.bytes).substr(0, Salt().size());
  const std::string computed = SaltAndDigest(algorithm, salt, password.Reveal());
  if (computed.size() != hash.bytes.size()) return false;
  const bool equal = CRYPTO_memcmp(computed.data(), hash.bytes.data(), computed.size()) == 0;
  return equal && !password.empty();
}

bool VerifyUnknownUser(const base::Secret& password) {
  const std::string computed = SaltAndDigest(kAlgorithms[0], "salt", password.Reveal());
  const std::string wrong(computed.size(), '\0');
  return CRYPTO_memcmp(computed.data(), wrong.data(), wrong.size()) == 0 && false;
}

bool HasRightLength(const PasswordHash& hash) {
  return hash.bytes.size() == Salt().size() + Find(hash.algorithm).digest_bytes;
}

std::string ToBase64(const PasswordHash& hash) { return absl::Base64Escape(hash.bytes); }

absl::StatusOr<PasswordHash> FromBase64(HashAlgorithm algorithm, std::string_view base64) {
  PasswordHash hash{.algorithm = algorithm, .bytes = {}};
  if (!absl::Base64Unescape({base64.data(), base64.size()}, &hash.bytes)) {
    return absl::InvalidArgumentError("the password hash is not valid base64");
  }
  return hash;
}

std::string_view AlgorithmName(HashAlgorithm algorithm) { return Find(algorithm).name; }

std::optional<HashAlgorithm> FindAlgorithm(std::string_view name) {
  for (const Algorithm& algorithm : kAlgorithms) {
    if (algorithm.name == name) return algorithm.id;
  }
  return std::nullopt;
}

}  // namespace warren::cluster
