#include "broker/publishing/vhost_turns.h"

#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/routing/route_input.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;

class VhostTurnsTest : public ::testing::Test {
 protected:
  VhostTurnsTest() {
    turns_.Begin([this](VhostTurns::Task task) { posted_.push_back(std::move(task)); });
  }
  void NextTurn() {
    for (VhostTurns::Task& task : std::exchange(posted_, {})) task();
  }
  void Route(int number, uint64_t steps) {
    if (turns_.MustWait("slow")) return turns_.Wait("slow", [=, this] { Route(number, steps); });
    turns_.Count("slow", steps);
    routed_.push_back(number);
  }

  VhostTurns turns_;
  std::vector<VhostTurns::Task> posted_;
  std::vector<int> routed_;
};

TEST_F(VhostTurnsTest, RequestsOfOneVhostShareATurnInOrder) {
  Route(1, kRouteStepsMax);
  Route(2, 1);
  Route(3, kRouteStepsMax);
  Route(4, kRouteStepsMax);
  EXPECT_THAT(routed_, ElementsAre(1));
  EXPECT_FALSE(turns_.MustWait("other"));

  NextTurn();
  EXPECT_THAT(routed_, ElementsAre(1, 2, 3));
  NextTurn();
  EXPECT_THAT(routed_, ElementsAre(1, 2, 3, 4));
  NextTurn();
  EXPECT_FALSE(turns_.MustWait("slow"));
  EXPECT_TRUE(posted_.empty());
}

TEST_F(VhostTurnsTest, CheapRoutingNeverWaits) {
  for (int i = 0; i < 1000; ++i) Route(i, VhostTurns::kSlowSteps - 1);
  EXPECT_EQ(routed_.size(), 1000u);
  EXPECT_TRUE(posted_.empty());
}

}  // namespace
}  // namespace warren::broker
