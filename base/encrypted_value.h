// Encrypted values of configuration files, in RabbitMQ's format:
//
//   "encrypted:" + base64(salt of 16 bytes, initialisation vector, cipher text)
//
// The key is PBKDF2 of the passphrase. The plain text is a binary or a string in Erlang's external
// term format. The format has no checksum, so it does not detect all changes of a value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "base/secret.h"

namespace warren::base {

inline constexpr std::string_view kEncryptedPrefix = "encrypted:";

struct ValueCipher {
  static constexpr uint32_t kIterationsMax = 10'000'000;

  Secret passphrase = {};
  std::string cipher = {};  // aes_128_cbc (if empty), aes_192_cbc or aes_256_cbc.
  std::string hash = {};    // sha256 (if empty), sha224, sha384, sha512 or sha.
  uint32_t iterations = 1;
};

// Errors are INVALID_ARGUMENT, and contain neither the value nor the passphrase.
absl::StatusOr<std::string> EncryptValue(const Secret& plain, const ValueCipher& with);
absl::StatusOr<Secret> DecryptValue(std::string_view value, const ValueCipher& with);

}  // namespace warren::base
