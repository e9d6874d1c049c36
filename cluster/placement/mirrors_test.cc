#include "cluster/placement/mirrors.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

using replication::NodeId;
using ::testing::ElementsAre;

constexpr NodeId kOld(1);
constexpr NodeId kIdle(2);
constexpr NodeId kBusy(3);
constexpr NodeId kDown(4);

std::vector<Place> MirrorPlaces() {
  return {{.node = kOld, .zone = ""},
          {.node = kIdle, .zone = ""},
          {.node = kBusy, .zone = "", .load = 9},
          {.node = kDown, .zone = "", .is_open = false}};
}

TEST(MirrorsTest, ANamedNodeIsAddedBeforeTheOldOneLeaves) {
  const MirrorGoal goal{.size = 1, .named = {kBusy}};
  const std::vector<NodeId> both = AddMirrors({kOld}, goal, MirrorPlaces());
  EXPECT_THAT(both, ElementsAre(kOld, kBusy));
  EXPECT_THAT(DropMirrors(both, goal, {kOld}), ElementsAre(kOld));
  EXPECT_THAT(DropMirrors(both, goal, both), ElementsAre(kBusy));
}

TEST(MirrorsTest, OthersReplaceANamedNodeThatIsDown) {
  EXPECT_THAT(AddMirrors({kOld}, {.size = 2, .named = {kDown}}, MirrorPlaces()),
              ElementsAre(kOld, kIdle));
}

TEST(MirrorsTest, TheLastMemberIsOneThatRuns) {
  EXPECT_THAT(DropMirrors({kDown, kOld, kIdle}, {}, {kIdle, kOld}), ElementsAre(kOld));
}

TEST(MirrorsTest, TheHomeIsANamedNode) {
  const std::vector<NodeId> members = {kOld, kIdle, kBusy};
  EXPECT_THAT(DropMirrors(members, {.size = 3, .named = {kBusy}}, members),
              ElementsAre(kBusy, kOld, kIdle));
}

}  // namespace
}  // namespace warren::cluster
