// SigningKey: verifies the signatures of tokens (RFC 7518, RFC 8037), with OpenSSL.
#pragma once

#include <openssl/types.h>

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "auth/oauth/token.h"

namespace warren::auth::oauth {

// The type of the key determines the algorithms that a token may name. So a public key is never
// used as the secret of an HMAC, and no key accepts the algorithm "none".
//
// Thread safety: immutable.
class SigningKey {
 public:
  // Accepts a public key or a certificate as PEM, or a JSON Web Key.
  static absl::StatusOr<SigningKey> FromText(std::string_view text);
  static absl::StatusOr<SigningKey> FromJwk(const json::object& jwk);

  absl::Status Verify(const Token& token) const;

 private:
  // Takes ownership of `key`, which may be null.
  static absl::StatusOr<SigningKey> Adopt(EVP_PKEY* key, std::string algorithm);

  std::shared_ptr<EVP_PKEY> key_;
  std::string type_;       // As OpenSSL names it, or its curve.
  std::string algorithm_;  // Empty: all that fit the type.
};

using KeySet = std::map<std::string, SigningKey>;  // By key id, which may be empty.

// Parses a published key set (JWKS). Skips keys that are unusable, and symmetric keys, with which
// every reader could sign. Returns an error if no key remains.
absl::StatusOr<KeySet> ParseKeySet(const json::object& document);

bool IsAlgorithm(std::string_view name);

}  // namespace warren::auth::oauth
