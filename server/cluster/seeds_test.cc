#include "server/cluster/seeds.h"

#include <map>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::server {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(SeedsTest, FirstListedSeedCreatesTheCluster) {
  ClusterSettings settings;
  EXPECT_TRUE(LookUpSeeds(settings, "a:1").is_first);
  settings.seeds = {"a:1", "b:1"};
  EXPECT_TRUE(LookUpSeeds(settings, "a:1").is_first);
  EXPECT_FALSE(LookUpSeeds(settings, "b:1").is_first);
  EXPECT_THAT(LookUpSeeds(settings, "b:1").addresses, ElementsAre("a:1", "b:1"));
}

TEST(SeedsTest, SeedsOfAStatefulSetFollowFromTheOrdinal) {
  ClusterSettings settings;
  settings.discovery = Discovery::kOrdinals;
  const cluster::Seeds second = LookUpSeeds(settings, "my-rabbit-2.nodes.ns.svc:25672");
  ASSERT_EQ(second.addresses.size(), 7U);
  EXPECT_EQ(second.addresses.front(), "my-rabbit-0.nodes.ns.svc:25672");
  EXPECT_EQ(second.addresses.back(), "my-rabbit-6.nodes.ns.svc:25672");
  EXPECT_FALSE(second.is_first);
  EXPECT_TRUE(LookUpSeeds(settings, "my-rabbit-0.nodes.ns.svc:25672").is_first);
  settings.first_ordinal = 5;
  EXPECT_TRUE(LookUpSeeds(settings, "my-rabbit-5.nodes:25672").is_first);
}

TEST(SeedsTest, NodeWithoutAnOrdinalWaits) {
  ClusterSettings settings;
  settings.discovery = Discovery::kOrdinals;
  for (const char* const self : {"rabbit.nodes:25672", "rabbit-a.nodes-1:25672", "localhost:1"}) {
    const cluster::Seeds seeds = LookUpSeeds(settings, self);
    EXPECT_THAT(seeds.addresses, IsEmpty()) << self;
    EXPECT_FALSE(seeds.is_first) << self;
  }
}

TEST(SeedsTest, DnsNameGivesAllNodes) {
  ClusterSettings settings;
  settings.discovery = Discovery::kDns;
  settings.dns_name = "all";
  std::map<std::string, std::vector<std::string>> names = {
      {"all", {"10.0.0.1", "10.0.0.2", "fd00::1"}}, {"a", {"10.0.0.1"}}, {"b", {"10.0.0.2"}}};
  const ResolveFn resolve = [&names](const std::string& host) { return names[host]; };
  EXPECT_THAT(LookUpSeeds(settings, "b:7", resolve).addresses,
              ElementsAre("10.0.0.1:7", "10.0.0.2:7", "[fd00::1]:7"));
  EXPECT_TRUE(LookUpSeeds(settings, "a:7", resolve).is_first);
  EXPECT_FALSE(LookUpSeeds(settings, "b:7", resolve).is_first);
  names["all"].clear();
  EXPECT_FALSE(LookUpSeeds(settings, "a:7", resolve).is_first);
}

TEST(SeedsTest, LocalhostIsResolved) {
  EXPECT_THAT(Resolve("127.0.0.1"), ElementsAre("127.0.0.1"));
}

TEST(SeedsTest, ListedSeedsAreExpectedWhateverTheHintSays) {
  ClusterSettings settings;
  settings.target_nodes = 5;
  EXPECT_EQ(LookUpSeeds(settings, "a:1").expected, 0U);
  settings.seeds = {"a:1", "b:1", "a:1"};
  EXPECT_EQ(LookUpSeeds(settings, "a:1").expected, 2U);
}

TEST(SeedsTest, HintGivesTheExpectedPods) {
  ClusterSettings settings;
  settings.discovery = Discovery::kOrdinals;
  EXPECT_EQ(LookUpSeeds(settings, "w-0:1").expected, 0U);
  settings.target_nodes = 3;
  EXPECT_EQ(LookUpSeeds(settings, "w-0:1").expected, 3U);
  EXPECT_THAT(LookUpSeeds(settings, "w-4:1").addresses, ElementsAre("w-0:1", "w-1:1", "w-2:1"));
}

TEST(SeedsTest, WithAHintTheLowestAddressIsNotFirst) {
  ClusterSettings settings;
  settings.discovery = Discovery::kDns;
  settings.target_nodes = 3;
  const cluster::Seeds seeds = LookUpSeeds(
      settings, "a:7", [](const std::string&) { return std::vector<std::string>{"10.0.0.1"}; });
  EXPECT_EQ(seeds.expected, 3U);
  EXPECT_FALSE(seeds.is_first);
}

TEST(SeedsTest, NumericHostsAreKnown) { EXPECT_TRUE(CheckHost("127.0.0.1:1").ok()); }

}  // namespace
}  // namespace warren::server
