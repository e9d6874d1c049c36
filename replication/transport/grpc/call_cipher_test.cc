#include "replication/transport/grpc/call_cipher.h"

#include <string>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"

#include "tests/support/hex.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

constexpr std::string_view kCall = "/m";
const base::Secret kCarrot("carrot");
const std::string kChallenge(kChallengeBytes, 'c');

// Both ends of an admitted call.
struct Ends {
  CallCipher client = *CallCipher::ForClient(kCarrot, kCall, kChallenge);
  CallCipher server = *CallCipher::ForServer(kCarrot, kCall, client.proof());
};

TEST(CallCipherTest, BothEndsOpenEachOthersMessages) {
  Ends ends;
  for (const std::string_view message : {"the first message", "", "the third message"}) {
    const std::string sealed = ends.client.Seal(message);
    EXPECT_EQ(sealed.find("message"), std::string::npos);
    const auto opened = ends.server.Open(sealed);
    WARREN_ASSERT_OK(opened);
    EXPECT_EQ(*opened, message);
  }
  EXPECT_EQ(*ends.client.Open(ends.server.Seal("answer")), "answer");
}

// Calculated with other implementations of HMAC-SHA-256 and AES-256-GCM.
TEST(CallCipherTest, BytesMatchTheFormat) {
  const std::string proof =
      kChallenge + std::string(32, 'n') +
      warren::testing::FromHex("6d63e2a4e801ad2690a77f4f48ab36c4565985745d2f9acdfe278aa046f969b5");
  auto server = CallCipher::ForServer(kCarrot, kCall, proof);
  WARREN_ASSERT_OK(server);
  const auto open = [&](const char* hex) { return server->Open(warren::testing::FromHex(hex)); };
  const auto first = open("9833eebf12d70f45bd190748df1545a6a7dcb3");
  WARREN_ASSERT_OK(first);
  EXPECT_EQ(*first, "one");
  WARREN_EXPECT_OK(open("359613d4793fb982f723ba00d400fa27"));
  EXPECT_EQ(absl::BytesToHexString(server->Seal("two")), "789fb31ccff64754fd59997c06dfd7aec72c77");
}

TEST(CallCipherTest, ProofForAnotherSecretOrMethodIsRefused) {
  const std::string proof = Ends().client.proof();
  EXPECT_EQ(proof.size(), kCallProofBytes);
  const auto is_refused = [](const base::Secret& secret, std::string_view method,
                             std::string_view given) {
    return absl::IsUnauthenticated(CallCipher::ForServer(secret, method, given).status());
  };
  EXPECT_FALSE(is_refused(kCarrot, kCall, proof));
  EXPECT_TRUE(is_refused(base::Secret("turnip"), kCall, proof));
  EXPECT_TRUE(is_refused(base::Secret(), kCall, proof));
  EXPECT_TRUE(is_refused(kCarrot, "/n", proof));
  EXPECT_TRUE(is_refused(kCarrot, kCall, ""));
  EXPECT_TRUE(is_refused(kCarrot, kCall, proof + "x"));
  for (const size_t at : {size_t{0}, kChallengeBytes, kCallProofBytes - 1}) {
    std::string changed = proof;
    changed[at] ^= 1;
    EXPECT_TRUE(is_refused(kCarrot, kCall, changed)) << at;
  }
}

TEST(CallCipherTest, MessageOutOfOrderIsRefused) {
  const auto is_refused = [](CallCipher end, const std::string& sealed) {
    return absl::IsUnauthenticated(end.Open(sealed).status());
  };
  Ends changed;
  std::string sealed = changed.client.Seal("message");
  sealed[0] ^= 1;
  EXPECT_TRUE(is_refused(changed.server, sealed));
  Ends repeated;
  sealed = repeated.client.Seal("message");
  WARREN_EXPECT_OK(repeated.server.Open(sealed));
  EXPECT_TRUE(is_refused(repeated.server, sealed));
  Ends left_out;
  left_out.client.Seal("left out");
  EXPECT_TRUE(is_refused(left_out.server, left_out.client.Seal("message")));
  Ends reflected;
  EXPECT_TRUE(is_refused(reflected.client, reflected.client.Seal("message")));
  EXPECT_TRUE(is_refused(Ends().server, Ends().client.Seal("of another call")));
  EXPECT_TRUE(is_refused(Ends().server, ""));
}

TEST(CallCipherTest, ChallengeOfAnotherSizeIsAnError) {
  EXPECT_TRUE(absl::IsInvalidArgument(CallCipher::ForClient(kCarrot, kCall, "").status()));
  EXPECT_TRUE(
      absl::IsInvalidArgument(CallCipher::ForClient(kCarrot, kCall, kChallenge + "x").status()));
}

}  // namespace
}  // namespace warren::replication
