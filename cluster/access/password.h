// Password hashes in RabbitMQ's format: salt (4 bytes), then the digest of salt and password.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/secret.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/records/records.h"

namespace warren::cluster {

using Salt = std::array<char, 4>;  // Random; provided by the caller.

// Returns INVALID_ARGUMENT if the password is blank or the algorithm is MD5, which is supported
// only for verification.
absl::StatusOr<PasswordHash> HashPassword(const base::Secret& password, HashAlgorithm algorithm,
                                          Salt salt);

// The configured requirements for new passwords.
struct PasswordRule {
  size_t bytes_min = 0;
  std::shared_ptr<const Pattern> pattern;  // Null: any password.

  // Returns INVALID_ARGUMENT with RabbitMQ's text if the password is not allowed.
  absl::Status Check(const base::Secret& password) const;
};

// Takes the same time for right and wrong passwords. Returns false for blank passwords and for
// users without a hash.
bool VerifyPassword(const PasswordHash& hash, const base::Secret& password);

// Does the work of VerifyPassword() for an unknown user and returns false. So the response time
// does not reveal which users exist.
bool VerifyUnknownUser(const base::Secret& password);

// Whether the length is that of the algorithm's hashes. If not, every password is wrong.
bool HasRightLength(const PasswordHash& hash);

// The format of definitions files and the HTTP API. FromBase64() returns INVALID_ARGUMENT if the
// text is not base64.
std::string ToBase64(const PasswordHash& hash);
absl::StatusOr<PasswordHash> FromBase64(HashAlgorithm algorithm, std::string_view base64);

// For example "rabbit_password_hashing_sha256".
std::string_view AlgorithmName(HashAlgorithm algorithm);
std::optional<HashAlgorithm> FindAlgorithm(std::string_view name);

}  // namespace warren::cluster
