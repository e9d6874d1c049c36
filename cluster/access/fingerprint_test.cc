#include "cluster/access/fingerprint.h"

#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

TEST(FingerprintTest, IsTheSameInAllVersions) {
  EXPECT_EQ(Fingerprint("guest", "link"), 0xb4625559f8b5d4f3u);
}

TEST(FingerprintTest, ANameCannotExtendTheUser) {
  EXPECT_NE(Fingerprint("ann", "a/link"), Fingerprint("anna", "/link"));
}

}  // namespace
}  // namespace warren::cluster
