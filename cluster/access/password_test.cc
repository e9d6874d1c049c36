#include "cluster/access/password.h"

#include <gtest/gtest.h>

#include "tests/support/status_matchers.h"

namespace warren::cluster {
namespace {

constexpr Salt kSalt = {'\x01', '\x02', '\x03', '\x04'};

base::Secret Word(const char* text) { return base::Secret(text); }

// Created by RabbitMQ 3.10.8.
constexpr const char* kRabbitX = "hRNqYceBcVYxkyKCdK3onkIxqhMQgyoytoA32gKPuBtzfYsm";
constexpr const char* kRabbitGuest = "aqDVrDxA474m322rSSrMvzM6qZvPKDv/s6vTmQSuiFu1CM5+";

TEST(PasswordTest, VerifiesHashesOfRabbitMq) {
  const auto x = FromBase64(HashAlgorithm::kSha256, kRabbitX);
  const auto guest = FromBase64(HashAlgorithm::kSha256, kRabbitGuest);
  ASSERT_TRUE(x.ok() && guest.ok());
  EXPECT_TRUE(VerifyPassword(*x, Word("x")));
  EXPECT_TRUE(VerifyPassword(*guest, Word("guest")));
  EXPECT_FALSE(VerifyPassword(*x, Word("guest")));
  EXPECT_EQ(ToBase64(*x), kRabbitX);
}

TEST(PasswordTest, RulesHaveRabbitMqsTexts) {
  WARREN_EXPECT_OK(PasswordRule().Check(Word("x")));
  PasswordRule rule;
  rule.bytes_min = 4;
  WARREN_EXPECT_OK(rule.Check(Word("1234")));
  EXPECT_EQ(rule.Check(Word("123")).message(), "minimum required password length is 4");
  rule.pattern = *Pattern::Compile("[0-9]");
  WARREN_EXPECT_OK(rule.Check(Word("abc1")));
  EXPECT_EQ(rule.Check(Word("abcd")).message(),
            "provided password does not match the validator regular expression");
}

TEST(PasswordTest, VerifiesItsOwnHashes) {
  for (const HashAlgorithm algorithm : {HashAlgorithm::kSha256, HashAlgorithm::kSha512}) {
    const auto hash = HashPassword(Word("secret"), algorithm, kSalt);
    ASSERT_TRUE(hash.ok());
    EXPECT_TRUE(hash->bytes.starts_with(std::string(kSalt.data(), kSalt.size())));
    EXPECT_TRUE(VerifyPassword(*hash, Word("secret")));
    EXPECT_FALSE(VerifyPassword(*hash, Word("secret ")));
    EXPECT_FALSE(VerifyPassword(*hash, Word("")));
  }
}

TEST(PasswordTest, Md5IsOnlyUsedForVerification) {
  EXPECT_FALSE(HashPassword(Word("secret"), HashAlgorithm::kMd5, kSalt).ok());
  // Salt 01020304, then md5(salt + "secret").
  const auto hash = FromBase64(HashAlgorithm::kMd5, "AQIDBDgk9ci8Lfh6CKE9Y0AUfmU=");
  ASSERT_TRUE(hash.ok());
  EXPECT_TRUE(VerifyPassword(*hash, Word("secret")));
  EXPECT_FALSE(VerifyPassword(*hash, Word("Secret")));
}

TEST(PasswordTest, AnEmptyPasswordIsAlwaysWrong) {
  EXPECT_FALSE(HashPassword(Word(""), HashAlgorithm::kSha256, kSalt).ok());
  // Not even if the hash is that of a blank password: salt 01020304, SHA-256 of the salt alone.
  const auto hash =
      FromBase64(HashAlgorithm::kSha256, "AQIDBJ9kp0fhuX8TH6u2tEcpbJtvAgHnn7PFNW5sd+ibaoBq");
  ASSERT_TRUE(hash.ok());
  EXPECT_FALSE(VerifyPassword(*hash, Word("")));
  EXPECT_FALSE(VerifyPassword(PasswordHash(), Word("")));
  EXPECT_FALSE(VerifyPassword(PasswordHash(), Word("anything")));
  EXPECT_FALSE(VerifyUnknownUser(Word("anything")));
}

TEST(PasswordTest, HashesOfAnotherLengthFitNoPassword) {
  const auto hash = FromBase64(HashAlgorithm::kSha512, kRabbitX);
  ASSERT_TRUE(hash.ok());
  EXPECT_FALSE(HasRightLength(*hash));
  EXPECT_FALSE(VerifyPassword(*hash, Word("x")));
  EXPECT_EQ(ToBase64(*hash), kRabbitX);
  EXPECT_FALSE(FromBase64(HashAlgorithm::kSha256, "abc!").ok());
  EXPECT_TRUE(FromBase64(HashAlgorithm::kSha256, "").ok());  // Disables password login.
  EXPECT_FALSE(VerifyPassword({.algorithm = HashAlgorithm::kSha256, .bytes = "short"}, Word("x")));
}

TEST(PasswordTest, AlgorithmsHaveTheNamesOfRabbitMq) {
  EXPECT_EQ(AlgorithmName(HashAlgorithm::kSha512), "rabbit_password_hashing_sha512");
  EXPECT_EQ(FindAlgorithm("rabbit_password_hashing_md5"), HashAlgorithm::kMd5);
  EXPECT_EQ(FindAlgorithm("rabbit_password_hashing_none"), std::nullopt);
}

}  // namespace
}  // namespace warren::cluster
