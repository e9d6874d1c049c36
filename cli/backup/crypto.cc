#include "cli/backup/crypto.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <climits>
#include <memory>

#include "base/check.h"

namespace warren::backup {
namespace {

constexpr size_t kHashBytes = 32;
constexpr int kTagBytes = 16;

using Cipher = std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)>;

const unsigned char* In(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* Out(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

// Writes as many bytes as `input` has. The nonce can be constant, because no key is used twice.
Cipher RunCipher(const std::string& key, int encrypts, std::string_view input,
                 std::string* output) {
  Cipher cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  constexpr std::array<unsigned char, 12> kNonce = {};
  int written = 0;
  WARREN_CHECK(input.size() <= INT_MAX);
  WARREN_CHECK(EVP_CipherInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, In(key), kNonce.data(),
                                 encrypts) == 1);
  WARREN_CHECK(input.empty() || EVP_CipherUpdate(cipher.get(), Out(*output), &written, In(input),
                                                 static_cast<int>(input.size())) == 1);
  return cipher;
}

}  // namespace

std::string RandomBytes(size_t count) {
  std::string bytes(count, '\0');
  WARREN_CHECK(RAND_bytes(Out(bytes), static_cast<int>(count)) == 1);
  return bytes;
}

std::string Sha256(std::string_view bytes) {
  std::string hash(kHashBytes, '\0');
  WARREN_CHECK(EVP_Digest(bytes.data(), bytes.size(), Out(hash), nullptr, EVP_sha256(), nullptr) ==
               1);
  return hash;
}

std::string HmacSha256(std::string_view key, std::string_view bytes) {
  std::string hash(kHashBytes, '\0');
  WARREN_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), In(bytes), bytes.size(),
                    Out(hash), nullptr) != nullptr);
  return hash;
}

std::string Encrypt(std::string_view secret, std::string_view header, std::string_view plain) {
  std::string sealed(plain.size() + kTagBytes, '\0');
  const Cipher cipher = RunCipher(HmacSha256(secret, header), 1, plain, &sealed);
  unsigned char* const tag = Out(sealed) + plain.size();
  int written = 0;
  WARREN_CHECK(EVP_CipherFinal_ex(cipher.get(), tag, &written) == 1);
  WARREN_CHECK(EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag) == 1);
  return sealed;
}

std::optional<std::string> Decrypt(std::string_view secret, std::string_view header,
                                   std::string_view sealed) {
  if (sealed.size() < kTagBytes || sealed.size() > INT_MAX) return std::nullopt;
  std::string plain(sealed.size() - kTagBytes, '\0');
  std::string tag(sealed.substr(plain.size()));
  const Cipher cipher =
      RunCipher(HmacSha256(secret, header), 0, sealed.substr(0, plain.size()), &plain);
  int written = 0;
  WARREN_CHECK(EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, Out(tag)) == 1);
  if (EVP_CipherFinal_ex(cipher.get(), Out(tag), &written) != 1) return std::nullopt;
  return plain;
}

}  // namespace warren::backup
