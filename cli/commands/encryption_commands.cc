#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"

#include "base/encrypted_value.h"
#include "base/process/read_password.h"
#include "base/status_macros.h"
#include "cli/building.h"
#include "cli/table.h"

namespace warren::cli {
namespace {

absl::StatusOr<std::string> GivenOrTyped(const Call& call, const std::string& name) {
  std::string text = call.Has(name) ? call.Get(name) : base::ReadPassword(name + ": ");
  if (!text.empty()) return text;
  return absl::InvalidArgumentError("no " + name +
                                    " given: pass it as an argument or on the standard input");
}

absl::StatusOr<base::ValueCipher> CipherOf(const Call& call) {
  base::ValueCipher with{.cipher = call.Get("cipher"), .hash = call.Get("hash")};
  if (!absl::SimpleAtoi(call.Get("iterations", "1"), &with.iterations)) {
    return absl::InvalidArgumentError("--iterations must be a number");
  }
  WARREN_ASSIGN_OR_RETURN(const std::string passphrase, GivenOrTyped(call, "passphrase"));
  with.passphrase = base::Secret(passphrase);
  return with;
}

// RabbitMQ's commands take Erlang's <<"text">> or "text". Any other value is the text itself.
absl::StatusOr<std::string> TextOfValue(const Call& call) {
  WARREN_ASSIGN_OR_RETURN(std::string value, GivenOrTyped(call, "value"));
  for (const std::string close : {"\">>", "\""}) {
    const std::string open = close.size() == 1 ? "\"" : "<<\"";
    const size_t around = open.size() + close.size();
    if (value.size() < around || !value.starts_with(open) || !value.ends_with(close)) continue;
    std::string text;
    if (absl::CUnescape(value.substr(open.size(), value.size() - around), &text)) return text;
    return absl::InvalidArgumentError("the value has an invalid escape; omit the quotes around it");
  }
  return value;
}

absl::Status EncryptConfValue(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const std::string text, TextOfValue(call));
  WARREN_ASSIGN_OR_RETURN(const base::ValueCipher with, CipherOf(call));
  WARREN_ASSIGN_OR_RETURN(const std::string value, base::EncryptValue(base::Secret(text), with));
  call.output().Write(value + "\n");
  return absl::OkStatus();
}

absl::Status DecryptConfValue(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const std::string value, TextOfValue(call));
  WARREN_ASSIGN_OR_RETURN(const base::ValueCipher with, CipherOf(call));
  WARREN_ASSIGN_OR_RETURN(const base::Secret text, base::DecryptValue(value, with));
  call.output().Write(text.Reveal() + "\n");
  return absl::OkStatus();
}

}  // namespace

CommandGroup EncryptionCommands() {
  const std::vector<Argument> arguments = {
      {"value", "default: read from the standard input", Count::kOptional},
      {"passphrase", "default: read from the standard input", Count::kOptional}};
  const std::vector<Option> options = {
      {"cipher", "name", "aes_128_cbc (default), aes_192_cbc or aes_256_cbc"},
      {"hash", "name", "sha, sha224, sha256 (default), sha384 or sha512"},
      {"iterations", "number", "rounds that derive the key from the passphrase; default: 1"}};
  return {"Encrypted settings",
          {{.name = "encrypt_conf_value",
            .help = "Encrypt a password for the configuration file. Quotes as in \"text\" or "
                    "<<\"text\">> are not part of the value.",
            .arguments = arguments,
            .options = options,
            .needs_node = false,
            .run = EncryptConfValue},
           {.name = "decrypt_conf_value",
            .help = "Show the text of an encrypted value of the configuration file.",
            .arguments = arguments,
            .options = options,
            .needs_node = false,
            .run = DecryptConfValue}}};
}

}  // namespace warren::cli
