#include "broker/limits/connection_counts.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

TEST(ConnectionCountsTest, FullNodeRefusesSockets) {
  ConnectionCounts counts;
  EXPECT_TRUE(counts.AddSocket(1));
  EXPECT_FALSE(counts.AddSocket(1));
  counts.RemoveSocket();
  EXPECT_TRUE(counts.AddSocket(1));
  EXPECT_TRUE(counts.AddSocket(std::nullopt));
  EXPECT_EQ(counts.sockets(), 2u);
}

TEST(ConnectionCountsTest, VhostsAndUsersHaveTheirOwnLimits) {
  ConnectionCounts counts;
  const ConnectionCounts::Limits limits{.node = std::nullopt, .vhost = 2, .user = 1};
  EXPECT_EQ(counts.Add("/", "a", limits), OverLimit::kNone);
  EXPECT_EQ(counts.Add("other", "a", limits), OverLimit::kUser);
  EXPECT_EQ(counts.Add("/", "b", limits), OverLimit::kNone);
  EXPECT_EQ(counts.Add("/", "c", limits), OverLimit::kVhost);
  counts.Remove("/", "a");
  EXPECT_EQ(counts.Add("/", "c", limits), OverLimit::kNone);
  EXPECT_EQ(counts.InVhost("/"), 2u);
  EXPECT_EQ(counts.OfUser("a"), 0u);
  EXPECT_EQ(counts.Add("other", "a", {.node = {}, .vhost = {}, .user = 0}), OverLimit::kUser);
}

TEST(ConnectionCountsTest, OtherNodesConnectionsCountForVhostsAndUsers) {
  ConnectionCounts counts;
  const replication::NodeId other(2);
  counts.SetCountsOf(other, {{.kind = NamedCount::Kind::kVhost, .name = "/", .connections = 2},
                             {.kind = NamedCount::Kind::kUser, .name = "a", .connections = 1}});
  EXPECT_EQ(counts.Add("/", "b", {.node = 1, .vhost = 2, .user = {}}), OverLimit::kVhost);
  EXPECT_EQ(counts.Add("/", "a", {.node = 1, .vhost = 3, .user = 1}), OverLimit::kUser);
  counts.ForgetCountsOf(other);
  EXPECT_EQ(counts.Add("/", "a", {.node = 1, .vhost = 1, .user = 1}), OverLimit::kNone);
  counts.Remove("/", "a");
  EXPECT_THAT(counts.TakeChanges(),
              ::testing::ElementsAre(NamedCount{NamedCount::Kind::kVhost, "/", 0},
                                     NamedCount{NamedCount::Kind::kUser, "a", 0}));
}

TEST(ConnectionCountsTest, NodeLimitIncludesAllConnections) {
  ConnectionCounts counts;
  const ConnectionCounts::Limits limits{.node = 1, .vhost = std::nullopt, .user = std::nullopt};
  EXPECT_TRUE(counts.AddSocket(std::nullopt));  // The connection is not open yet.
  EXPECT_EQ(counts.Add("/", "a", limits), OverLimit::kNone);
  EXPECT_EQ(counts.Add("/", "b", limits), OverLimit::kNode);
  counts.Remove("/", "a");
  EXPECT_EQ(counts.Add("/", "b", limits), OverLimit::kNone);
}

TEST(ConnectionCountsTest, ChannelsAreCountedPerNodeAndUser) {
  ConnectionCounts counts;
  const ConnectionCounts::Limits limits{.node = 3, .vhost = std::nullopt, .user = 2};
  EXPECT_EQ(counts.AddChannel("a", limits), OverLimit::kNone);
  EXPECT_EQ(counts.AddChannel("a", limits), OverLimit::kNone);
  EXPECT_EQ(counts.AddChannel("a", limits), OverLimit::kUser);
  EXPECT_EQ(counts.AddChannel("b", limits), OverLimit::kNone);
  EXPECT_EQ(counts.AddChannel("c", limits), OverLimit::kNode);
  counts.RemoveChannels("a", 2);
  EXPECT_EQ(counts.channels(), 1u);
  EXPECT_EQ(counts.AddChannel("a", limits), OverLimit::kNone);
}

}  // namespace
}  // namespace warren::broker
