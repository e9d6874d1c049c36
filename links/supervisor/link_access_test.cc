#include "links/supervisor/link_access.h"

#include "gtest/gtest.h"

namespace warren::links {
namespace {

TEST(LinkAccessTest, FilesMustBeBelowAFolder) {
  const LinkAccess access{.file_folders = {"/etc/ssl", "/srv/tls/"}};
  EXPECT_TRUE(access.CheckFile("/etc/ssl/certs/ca.pem").ok());
  EXPECT_TRUE(access.CheckFile("/srv/tls/ca.pem").ok());
  for (const char* const path : {"/dev/ptmx", "/etc/passwd", "/etc/ssl2/ca.pem", "/"}) {
    EXPECT_TRUE(absl::IsPermissionDenied(access.CheckFile(path))) << path;
  }
}

TEST(LinkAccessTest, ByDefaultHttpReachesNoLoopbackOrLinkLocalAddress) {
  for (const char* const address : {"127.0.0.1", "127.9.9.9", "0.0.0.0", "::1",
                                    "::", "::ffff:127.0.0.1", "169.254.169.254", "fe80::1%eth0"}) {
    EXPECT_FALSE(LinkAccess().CheckHttpAddress(address).ok()) << address;
  }
  EXPECT_TRUE(LinkAccess().CheckHttpAddress("10.0.0.7").ok());
  EXPECT_TRUE(LinkAccess().CheckHttpAddress("2001:db8::1").ok());
}

TEST(LinkAccessTest, ConfiguredNetworksReplaceTheDefault) {
  const LinkAccess access{.http_networks = {*net::Network::Parse("127.0.0.1")}};
  EXPECT_TRUE(access.CheckHttpAddress("127.0.0.1").ok());
  EXPECT_FALSE(access.CheckHttpAddress("10.0.0.7").ok());
}

}  // namespace
}  // namespace warren::links
