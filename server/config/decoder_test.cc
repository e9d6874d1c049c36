#include "server/config/decoder.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/encrypted_value.h"
#include "server/config/assemble.h"

namespace warren::server {
namespace {

// Printed by `rabbitmqctl encrypt_conf_value` of RabbitMQ 4.2.5: a binary with the default options,
// and a string with others.
constexpr char kBinaryOfRabbitMq[] =
    "encrypted:dkpMZcfNMwFR0TodyMLjJIFm0gnGMqITDVqVlve3F6p6PNwbMdycOScl+cUKvGrqmeqplwrfToceGzUyUN/"
    "Zkw==";
constexpr char kStringOfRabbitMq[] =
    "encrypted:h877o8O+e1mqvsVai/NFFazQg0WzJ/5L5u+JZFO6V7u8i0FT6ePFqxahLzGQdO9t";

Assembled WithPassphrase(const std::string& key, const std::string& value,
                         const std::string& more = "") {
  return Assemble(
      ParseConf(key + " = " + value + "\nconfig_entry_decoder.passphrase = open sesame\n" + more,
                "f")
          .settings);
}

TEST(ConfigDecoderTest, DecryptsValuesOfRabbitMq) {
  // Erlang keeps one byte of each character in a binary.
  EXPECT_EQ(WithPassphrase("anonymous_login_pass", kBinaryOfRabbitMq)
                .config.access.anonymous_password.Reveal(),
            "s3cret: p\xE4ssword");
  EXPECT_EQ(WithPassphrase("default_pass", kStringOfRabbitMq,
                           "config_entry_decoder.cipher = aes_256_cbc\n"
                           "config_entry_decoder.hash = sha512\n"
                           "config_entry_decoder.iterations = 1000\n")
                .config.access.default_password.Reveal(),
            "a string");
}

TEST(ConfigDecoderTest, EverySecretKeyAndNoOtherTakesAnEncryptedValue) {
  const DecoderSettings settings = WithPassphrase("default_pass", "x").config.decoder;
  const std::string value =
      base::EncryptValue(base::Secret("plain"), {.passphrase = settings.passphrase}).value();
  for (const Key& key : AllKeys()) {
    const bool takes_it = key.is_secret && !key.pattern.starts_with(kDecoderKeys);
    EXPECT_EQ(Decoded(key, value, settings).value_or(""), takes_it ? "plain" : "") << key.pattern;
  }
}

TEST(ConfigDecoderTest, AWrongPassphraseOrADamagedValueIsAnError) {
  const std::string whole = kBinaryOfRabbitMq;
  for (size_t size = base::kEncryptedPrefix.size(); size + 2 < whole.size(); ++size) {
    EXPECT_EQ(WithPassphrase("default_pass", whole.substr(0, size)).remarks.faults.size(), 1U);
  }
  const Assembled wrong =
      WithPassphrase("default_pass", whole, "config_entry_decoder.passphrase = hunter2\n");
  ASSERT_EQ(wrong.remarks.faults.size(), 1U);
  EXPECT_THAT(wrong.remarks.faults[0].ToText(),
              ::testing::AllOf(::testing::HasSubstr("default_pass: cannot be decrypted"),
                               ::testing::Not(::testing::HasSubstr("hunter2"))));
}

TEST(ConfigDecoderTest, APasswordWithAColonIsPlainText) {
  const Assembled plain = WithPassphrase("default_pass", "abc123:xyz");
  EXPECT_EQ(plain.config.access.default_password.Reveal(), "abc123:xyz");
  EXPECT_TRUE(plain.remarks.warnings.empty());
  const std::string tagged = std::string(kStringOfRabbitMq).replace(0, 9, "enc");
  EXPECT_EQ(WithPassphrase("default_pass", tagged).remarks.warnings.size(), 1U);
}

}  // namespace
}  // namespace warren::server
