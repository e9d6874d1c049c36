#include "cluster/access/fingerprint.h"

#include <openssl/sha.h>

#include <array>
#include <string>

#include "base/check.h"
#include "base/coding.h"

namespace warren::cluster {

uint64_t Fingerprint(std::string_view user, std::string_view name) {
  std::string names;
  base::PutLengthPrefixed(&names, user);
  names.append(name);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest = {};
  const unsigned char* const result =
      SHA256(reinterpret_cast<const unsigned char*>(names.data()), names.size(), digest.data());
  WARREN_CHECK(result != nullptr);
  uint64_t fingerprint = 0;
  for (size_t i = 0; i < sizeof(fingerprint); ++i) fingerprint = fingerprint << 8 | digest[i];
  return fingerprint;
}

}  // namespace warren::cluster
