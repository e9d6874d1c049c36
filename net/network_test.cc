#include "net/network.h"

#include "gtest/gtest.h"

namespace warren::net {
namespace {

TEST(NetworkTest, ContainsTheAddressesWithItsPrefix) {
  const Network network = *Network::Parse("10.128.0.0/9");
  EXPECT_TRUE(network.Contains("10.255.0.1"));
  EXPECT_TRUE(network.Contains("::ffff:10.128.0.1"));
  EXPECT_FALSE(network.Contains("10.127.255.255"));
  EXPECT_FALSE(network.Contains("name"));
  EXPECT_TRUE(Network::Parse("fe80::/10")->Contains("fe80::1%eth0"));
  EXPECT_FALSE(Network::Parse("0.0.0.0/0")->Contains("fd00::1"));
  EXPECT_FALSE(Network::Parse("10.0.0.1")->Contains("10.0.0.0"));
}

TEST(NetworkTest, RefusesMalformedTexts) {
  for (const char* const text : {"", "host", "10.0.0.0/33", "10.0.0.0/", "::/129", "10.0.0/8"}) {
    EXPECT_FALSE(Network::Parse(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace warren::net
