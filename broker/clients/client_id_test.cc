#include "broker/clients/client_id.h"

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

TEST(ClientIdTest, PidIdentifiesItsConnection) {
  const std::string pid = ConnectionPid("warren@a.b", 17);
  EXPECT_EQ(pid, "<warren@a.b.17>");
  EXPECT_EQ(ParseConnectionPid("warren@a.b", pid), 17u);
  EXPECT_EQ(ParseConnectionPid("warren@a.b", "warren@a.b.17"), 17u);
  EXPECT_EQ(ParseConnectionPid("warren@a.b", "17"), 17u);
}

TEST(ClientIdTest, PidsOfOtherNodesAreIgnored) {
  EXPECT_EQ(ParseConnectionPid("warren@a", "<warren@b.17>"), std::nullopt);
  EXPECT_EQ(ParseConnectionPid("warren@a", ChannelPid("warren@a", 17, 1)), std::nullopt);
  EXPECT_EQ(ParseConnectionPid("warren@a", ""), std::nullopt);
}

}  // namespace
}  // namespace warren::broker
