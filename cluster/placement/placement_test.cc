#include "cluster/placement/placement.h"

#include <map>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

using replication::NodeId;
using ::testing::ElementsAre;
using ::testing::UnorderedElementsAre;

constexpr NodeId kA{1};
constexpr NodeId kB{2};
constexpr NodeId kC{3};
constexpr NodeId kD{4};

TEST(PlacementTest, TheHomeComesFirstThenNodesWithTheLowestLoad) {
  const std::vector<Place> places = {{kA, "", 9}, {kB, "", 5}, {kC, "", 1}, {kD, "", 3}};
  EXPECT_THAT(PlaceMembers(kA, 3, places, 0), ElementsAre(kA, kC, kD));
}

TEST(PlacementTest, StalledNodesComeAfterWorkingOnesAndBeforeThoseThatAreDown) {
  const std::vector<Place> places = {{.node = kA, .zone = "", .is_stalled = true},
                                     {.node = kB, .zone = "", .is_open = false},
                                     {.node = kC, .zone = "", .load = 5, .is_stalled = true},
                                     {.node = kD, .zone = "", .load = 9, .homes = 9}};
  EXPECT_THAT(PlaceMembers(kA, 3, places, 0), ElementsAre(kA, kD, kC));
  EXPECT_EQ(LeastBusyHome(kA, places), kD);
}

TEST(PlacementTest, ZonesAreMoreImportantThanLoad) {
  const std::vector<Place> places = {{kA, "x", 0}, {kB, "x", 0}, {kC, "y", 50}, {kD, "z", 60}};
  EXPECT_THAT(PlaceMembers(kA, 3, places, 0), ElementsAre(kA, kC, kD));
  EXPECT_THAT(PlaceMembers(kA, 4, places, 0), ElementsAre(kA, kC, kD, kB));
}

TEST(PlacementTest, SelectsAllNodesIfThereAreTooFew) {
  EXPECT_THAT(PlaceMembers(kA, 5, {{kA, "", 0}, {kB, "", 0}}, 0), ElementsAre(kA, kB));
  EXPECT_THAT(PlaceMembers(kA, 3, {}, 0), ElementsAre(kA));
}

TEST(PlacementTest, SelectsUnreachableNodesOnlyIfNecessary) {
  const std::vector<Place> places = {
      {kA, "x", 9, 9}, {kB, "y", 0, 0, /*is_open=*/false}, {kC, "x", 9, 8}, {kD, "x", 7, 9}};
  EXPECT_THAT(PlaceMembers(kA, 3, places, 0), ElementsAre(kA, kD, kC));
  EXPECT_THAT(PlaceMembers(kA, 4, places, 0), ElementsAre(kA, kD, kC, kB));
  EXPECT_EQ(LeastBusyHome(kA, places), kC);
}

TEST(PlacementTest, EqualNodesAreSelectedEquallyOften) {
  const std::vector<Place> places = {{kA, "", 0}, {kB, "", 0}, {kC, "", 0}, {kD, "", 0}};
  std::map<NodeId, int> chosen;
  for (uint64_t seed = 0; seed < 300; ++seed) ++chosen[PlaceMembers(kA, 2, places, seed)[1]];
  for (const NodeId node : {kB, kC, kD}) EXPECT_GT(chosen[node], 60);
}

TEST(PlacementTest, TheHomeIsTheNodeWithTheFewestHomes) {
  const std::vector<Place> places = {{kA, "", 0, 5}, {kB, "", 9, 2}, {kC, "", 0, 2}};
  EXPECT_EQ(LeastBusyHome(kA, places), kB);
  EXPECT_EQ(LeastBusyHome(kC, places), kC);
  EXPECT_EQ(LeastBusyHome(kD, {}), kD);
}

TEST(PlacementTest, BalancingMovesAsFewHomesAsPossible) {
  std::vector<Placement> queues;
  for (uint64_t group = 100; group < 109; ++group) {
    queues.push_back({replication::GroupId(group), {kA, kB, kC}});
  }
  const std::vector<Placement> changes = EvenOutHomes(queues, {kA, kB, kC});
  ASSERT_EQ(changes.size(), 6U);
  std::map<NodeId, int> homes;
  for (const Placement& change : changes) {
    ++homes[change.members.front()];
    EXPECT_THAT(change.members, UnorderedElementsAre(kA, kB, kC));
  }
  EXPECT_EQ(homes, (std::map<NodeId, int>{{kB, 3}, {kC, 3}}));
}

TEST(PlacementTest, BalancedHomesAreNotMoved) {
  const std::vector<Placement> queues = {{replication::GroupId(100), {kA, kB}},
                                         {replication::GroupId(101), {kA, kB}},
                                         {replication::GroupId(102), {kB, kA}}};
  EXPECT_TRUE(EvenOutHomes(queues, {kA, kB}).empty());
}

TEST(PlacementTest, AnExcludedNodeLosesItsHomesIfPossible) {
  const std::vector<Placement> queues = {{replication::GroupId(100), {kA, kB}},
                                         {replication::GroupId(101), {kA}}};
  EXPECT_THAT(EvenOutHomes(queues, {kB}),
              ElementsAre(Placement{replication::GroupId(100), {kB, kA}}));
}

TEST(PlacementTest, ALostMemberIsReplacedAccordingToTheRules) {
  std::vector<Place> places = {{kA, "x", 1}, {kB, "y", 1}, {kC, "x", 1}, {kD, "z", 9}};
  EXPECT_THAT(ReplaceMember({kA, kB}, kB, &places), ElementsAre(kA, kD));
  EXPECT_EQ(places[3].load, 10U);
  EXPECT_THAT(ReplaceMember({kA, kB}, kA, &places), ElementsAre(kB, kC));
  places[2].is_open = places[3].is_open = false;
  EXPECT_TRUE(ReplaceMember({kA, kB}, kA, &places).empty());
  EXPECT_TRUE(ReplaceMember({kA}, kA, &places).empty());
}

TEST(PlacementTest, AddedMembersFollowTheRulesOfPlacement) {
  std::vector<Place> places = {
      {kA, "x", 1}, {kB, "x", 1}, {kC, "", 9, 0, /*is_open=*/false}, {kD, "y", 9}};
  EXPECT_THAT(AddMembers({kA}, 2, &places), ElementsAre(kA, kD));
  EXPECT_EQ(places[3].load, 10U);
  EXPECT_THAT(AddMembers({kA}, 4, &places), ElementsAre(kA, kD, kB));
  EXPECT_THAT(AddMembers({kA, kB}, 1, &places), ElementsAre(kA, kB));
}

}  // namespace
}  // namespace warren::cluster
