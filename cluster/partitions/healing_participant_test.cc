#include "cluster/partitions/healing_participant.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cluster/catalog/catalog.h"
#include "cluster/partitions/healing.h"

namespace warren::cluster {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr NodeId kSelf{1};
constexpr HealingRound kRound{1};

// Returns the orders of a node whose definitions are sealed for kRound.
std::vector<Order> OrdersForSeal(const Healing& healing) {
  HealingParticipant participant(kSelf, Incarnation(1), PartitionPlantedBug::kNone);
  const replication::Matrix matrix;
  std::vector<Order> orders;
  participant.Observe({.now = MonotonicTime(absl::Seconds(1)),
                       .matrix = matrix,
                       .members = {},
                       .healing = healing,
                       .provisional = 1,
                       .seal = Seal{.round = kRound, .is_loser = true}},
                      Outage(), /*heals=*/true, &orders);
  return orders;
}

// Other nodes may already have adopted the definitions. A node that restarts with an older state of
// the catalog's log must not change them.
TEST(HealingParticipantTest, SealStaysUntilTheLogHasBeenApplied) {
  const Catalog catalog;
  Healing healing;
  EXPECT_THAT(OrdersForSeal(healing), IsEmpty());
  const queue::Time now(1);
  healing.Apply(BeginHealing{.round = kRound, .members = {{.node = kSelf, .name = "a"}}}, now,
                catalog.state());
  EXPECT_THAT(OrdersForSeal(healing), IsEmpty());
  healing.Apply(GiveUpHealing{kRound}, now, catalog.state());
  EXPECT_THAT(OrdersForSeal(healing), ElementsAre(Order(Unseal{kRound})));
}

TEST(HealingParticipantTest, ARoundThatTookTooLongGivesTheNextOneMoreTime) {
  const Catalog catalog;
  const replication::Matrix matrix;
  Healing healing;
  HealingParticipant participant(kSelf, Incarnation(1), PartitionPlantedBug::kNone);
  const auto gives_up_at = [&](int64_t seconds) {
    std::vector<Order> orders;
    participant.Observe({.now = MonotonicTime(absl::Seconds(seconds)),
                         .matrix = matrix,
                         .holds_lease = true,
                         .members = {},
                         .healing = healing},
                        Outage(), /*heals=*/true, &orders);
    return orders == std::vector<Order>{Propose{GiveUpHealing{healing.round()}}};
  };
  const auto begin = [&](HealingRound round) {
    healing.Apply(BeginHealing{.round = round, .members = {{.node = kSelf, .name = "a"}}},
                  queue::Time(1), catalog.state());
  };
  begin(kRound);
  EXPECT_FALSE(gives_up_at(0));
  EXPECT_TRUE(gives_up_at(20));
  healing.Apply(GiveUpHealing{kRound}, queue::Time(1), catalog.state());
  begin(kRound + 1);
  EXPECT_FALSE(gives_up_at(100));
  EXPECT_FALSE(gives_up_at(139));
  EXPECT_TRUE(gives_up_at(140));
}

}  // namespace
}  // namespace warren::cluster
