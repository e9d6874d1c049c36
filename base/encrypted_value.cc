#include "base/encrypted_value.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <memory>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/text/text.h"

namespace warren::base {
namespace {

constexpr size_t kSaltBytes = 16;
constexpr size_t kBlockBytes = 16;
constexpr size_t kHeadBytes = kSaltBytes + kBlockBytes;
// Followed by a length of four and of two bytes.
constexpr std::string_view kBinaryTerm = "\x83\x6D";
constexpr std::string_view kStringTerm = "\x83\x6B";

enum class Direction : uint8_t { kDecrypt, kEncrypt };

const EVP_CIPHER* FindCipher(const std::string& name) {
  if (name.empty() || name == "aes_128_cbc") return EVP_aes_128_cbc();
  if (name == "aes_192_cbc") return EVP_aes_192_cbc();
  return name == "aes_256_cbc" ? EVP_aes_256_cbc() : nullptr;
}

const EVP_MD* FindHash(const std::string& name) {
  if (name.empty() || name == "sha256") return EVP_sha256();
  if (name == "sha224") return EVP_sha224();
  if (name == "sha384") return EVP_sha384();
  if (name == "sha512") return EVP_sha512();
  return name == "sha" ? EVP_sha1() : nullptr;
}

const unsigned char* In(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* Out(std::string* bytes) { return reinterpret_cast<unsigned char*>(bytes->data()); }

absl::Status NotDecrypted() {
  return absl::InvalidArgumentError(
      "the value is not a text that was encrypted with this passphrase, cipher, hash and number of "
      "iterations");
}

// `head` contains the salt and the initialisation vector.
absl::StatusOr<std::string> Convert(Direction direction, std::string_view head,
                                    std::string_view input, const ValueCipher& with) {
  const EVP_CIPHER* const cipher = FindCipher(with.cipher);
  const EVP_MD* const hash = FindHash(with.hash);
  if (cipher == nullptr || hash == nullptr || with.iterations == 0 ||
      with.iterations > ValueCipher::kIterationsMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "use the cipher aes_128_cbc, aes_192_cbc or aes_256_cbc, the hash sha, sha224, sha256, "
        "sha384 or sha512, and 1 to ",
        ValueCipher::kIterationsMax, " iterations"));
  }
  const std::string& passphrase = with.passphrase.Reveal();
  std::array<unsigned char, EVP_MAX_KEY_LENGTH> key = {};
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> context(EVP_CIPHER_CTX_new(),
                                                                           EVP_CIPHER_CTX_free);
  std::string output(input.size() + kBlockBytes, '\0');
  int size = 0;
  int last = 0;
  const bool is_done = context != nullptr &&
                       PKCS5_PBKDF2_HMAC(passphrase.data(), static_cast<int>(passphrase.size()),
                                         In(head), kSaltBytes, static_cast<int>(with.iterations),
                                         hash, EVP_CIPHER_key_length(cipher), key.data()) == 1 &&
                       EVP_CipherInit(context.get(), cipher, key.data(), In(head) + kSaltBytes,
                                      direction == Direction::kEncrypt ? 1 : 0) == 1 &&
                       EVP_CipherUpdate(context.get(), Out(&output), &size, In(input),
                                        static_cast<int>(input.size())) == 1 &&
                       EVP_CipherFinal(context.get(), Out(&output) + size, &last) == 1;
  if (!is_done) return NotDecrypted();
  output.resize(static_cast<size_t>(size) + static_cast<size_t>(last));
  return output;
}

std::string TermOf(std::string_view kind, std::string_view text) {
  std::string term(kind);
  for (int shift = kind == kBinaryTerm ? 24 : 8; shift >= 0; shift -= 8) {
    term.push_back(static_cast<char>(text.size() >> shift));
  }
  return term.append(text);
}

}  // namespace

absl::StatusOr<std::string> EncryptValue(const Secret& plain, const ValueCipher& with) {
  std::string head(kHeadBytes, '\0');
  if (RAND_bytes(Out(&head), kHeadBytes) != 1) {
    return absl::InternalError("the system provides no random numbers");
  }
  WARREN_ASSIGN_OR_RETURN(
      const std::string encrypted,
      Convert(Direction::kEncrypt, head, TermOf(kBinaryTerm, plain.Reveal()), with));
  return absl::StrCat(Text(kEncryptedPrefix), absl::Base64Escape(head + encrypted));
}

absl::StatusOr<Secret> DecryptValue(std::string_view value, const ValueCipher& with) {
  if (value.starts_with(kEncryptedPrefix)) value.remove_prefix(kEncryptedPrefix.size());
  std::string bytes;
  if (!absl::Base64Unescape(Text(value), &bytes) || bytes.size() <= kHeadBytes) {
    return absl::InvalidArgumentError("the value is not an output of encrypt_conf_value");
  }
  WARREN_ASSIGN_OR_RETURN(const std::string term,
                          Convert(Direction::kDecrypt, bytes, bytes.substr(kHeadBytes), with));
  for (const std::string_view kind : {kBinaryTerm, kStringTerm}) {
    const std::string text = term.substr(std::min(term.size(), TermOf(kind, "").size()));
    if (term == TermOf(kind, text)) return Secret(text);
  }
  return NotDecrypted();
}

}  // namespace warren::base
