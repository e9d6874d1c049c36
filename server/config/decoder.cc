#include "server/config/decoder.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"

#include "base/encrypted_value.h"
#include "server/config/key_builder.h"
#include "server/config/text_file.h"

namespace warren::server {

void AddDecoderKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::decoder, field}; };
  const auto named = [](const char* name, const char* help) {
    return KeyDescription{std::string(kDecoderKeys) + name, "Encrypted values", help};
  };
  keys->push_back(SecretKey(
      named("passphrase",
            "Decrypts the values of secret keys that begin with encrypted:, as warrenctl "
            "encrypt_conf_value prints them. Set it in the environment, not beside the values."),
      place(&DecoderSettings::passphrase)));
  keys->push_back(TextKey(
      named("passphrase_file", "File whose first line is the passphrase, if that is not set."),
      place(&DecoderSettings::passphrase_file), "a file"));
  keys->push_back(TextKey(named("cipher", "The option --cipher of encrypt_conf_value."),
                          place(&DecoderSettings::cipher)));
  keys->back().default_text = "aes_128_cbc";
  keys->push_back(TextKey(named("hash", "Its option --hash."), place(&DecoderSettings::hash)));
  keys->back().default_text = "sha256";
  keys->push_back(NumberKey(named("iterations", "Its option --iterations."),
                            place(&DecoderSettings::iterations),
                            {.min = 1, .max = base::ValueCipher::kIterationsMax}));
}

absl::StatusOr<std::string> Decoded(const Key& key, const std::string& value,
                                    const DecoderSettings& settings) {
  if (!value.starts_with(base::kEncryptedPrefix)) return value;
  if (!key.is_secret || key.pattern.starts_with(kDecoderKeys)) {
    return absl::InvalidArgumentError("takes no encrypted value; use the plain text");
  }
  base::ValueCipher with{.passphrase = settings.passphrase,
                         .cipher = settings.cipher,
                         .hash = settings.hash,
                         .iterations = settings.iterations};
  if (with.passphrase.empty() && !settings.passphrase_file.empty()) {
    const FileText read = ReadTextFile(settings.passphrase_file);
    if (!read.fault.empty()) {
      return absl::NotFoundError(absl::StrCat("is encrypted, but the passphrase in '",
                                              settings.passphrase_file,
                                              "' cannot be read: ", read.fault));
    }
    with.passphrase = base::Secret(read.text.substr(0, read.text.find_first_of("\r\n")));
  }
  if (with.passphrase.empty()) {
    return absl::NotFoundError(
        "is encrypted, but there is no passphrase; set config_entry_decoder.passphrase or "
        "config_entry_decoder.passphrase_file");
  }
  const absl::StatusOr<base::Secret> plain = base::DecryptValue(value, with);
  if (plain.ok()) return plain->Reveal();
  return absl::InvalidArgumentError(
      absl::StrCat("cannot be decrypted: ", plain.status().message()));
}

bool HasOtherTag(const std::string& value) {
  constexpr size_t kEncryptedBytesMin = 48;
  const size_t colon = value.find(':');
  if (colon == std::string::npos || value.starts_with(base::kEncryptedPrefix)) return false;
  std::string bytes;
  return std::ranges::all_of(value.substr(0, colon), absl::ascii_isalnum) &&
         absl::Base64Unescape(value.substr(colon + 1), &bytes) &&
         bytes.size() >= kEncryptedBytesMin && bytes.size() % 16 == 0;
}

}  // namespace warren::server
