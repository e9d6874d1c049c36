#include "cluster/partitions/guard.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cluster/catalog/catalog.h"
#include "cluster/partitions/testing/guard_cluster.h"

namespace warren::cluster {
namespace {

using ::testing::_;
using ::testing::Contains;
using ::testing::ElementsAre;
using testing::GuardCluster;
using ::testing::IsEmpty;
using testing::kWhile;
using ::testing::VariantWith;

TEST(PartitionGuardTest, AnEvenSplitFencesBothSides) {
  GuardCluster guard_cluster({"a", "b", "c", "d"}, {});
  guard_cluster.Pass(kWhile);
  guard_cluster.Split({"a", "b"});
  guard_cluster.Pass(kWhile);
  for (const char* name : {"a", "b", "c", "d"}) {
    EXPECT_EQ(guard_cluster.ServiceStateOf(name), ServiceState::kMinority) << name;
  }
  guard_cluster.MendAll();
  guard_cluster.Pass(kWhile);
  EXPECT_TRUE(guard_cluster.AllServe());
}

TEST(PartitionGuardTest, ANodeThatStartsInAMinorityIsFencedUntilItHasAMajority) {
  for (const auto mode : {PartitionMode::kPauseMinority, PartitionMode::kPauseIfAllDown}) {
    PartitionPolicy policy{.mode = mode};
    if (mode == PartitionMode::kPauseIfAllDown) policy.listed = {"a"};
    GuardCluster guard_cluster({"a", "b", "c"}, policy);
    guard_cluster.CutOff("a");
    guard_cluster.Pass(absl::Minutes(1));
    EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kStarting);
    guard_cluster.MendAll();
    guard_cluster.Pass(kWhile);
    EXPECT_TRUE(guard_cluster.AllServe());
  }
}

TEST(PartitionGuardTest, ANodeThatStartsAloneServesProvisionallyInModeAutoheal) {
  GuardCluster guard_cluster({"a", "b", "c"}, {.mode = PartitionMode::kAutoheal});
  guard_cluster.CutOff("a");
  guard_cluster.Pass(absl::Milliseconds(100));
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kStarting);
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kProvisional);
}

TEST(PartitionGuardTest, OnlyTheSideWithListedNodesServes) {
  GuardCluster guard_cluster({"a", "b", "c"},
                             {.mode = PartitionMode::kPauseIfAllDown, .listed = {"c"}});
  guard_cluster.Pass(kWhile);
  guard_cluster.CutOff("c");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kNoListedNode);
  EXPECT_EQ(guard_cluster.ServiceStateOf("b"), ServiceState::kNoListedNode);
  EXPECT_EQ(guard_cluster.ServiceStateOf("c"), ServiceState::kProvisional);
}

TEST(PartitionGuardTest, AListWithoutMembersFencesNoNode) {
  GuardCluster guard_cluster({"a", "b"},
                             {.mode = PartitionMode::kPauseIfAllDown, .listed = {"gone"}});
  guard_cluster.Pass(kWhile);
  guard_cluster.Cut("a", "b");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kProvisional);
  EXPECT_EQ(guard_cluster.ServiceStateOf("b"), ServiceState::kProvisional);
}

TEST(PartitionGuardTest, ProvisionalServiceStartsOnlyAfterADelay) {
  GuardCluster guard_cluster({"a", "b"}, {.mode = PartitionMode::kAutoheal});
  guard_cluster.Pass(kWhile);
  guard_cluster.Cut("a", "b");
  guard_cluster.Pass(absl::Milliseconds(200));
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kReduced);
  guard_cluster.MendAll();
  guard_cluster.Pass(absl::Milliseconds(100));
  EXPECT_TRUE(guard_cluster.AllServe());
}

class OneGuard {
 public:
  explicit OneGuard(const PartitionPolicy& policy)
      : guard_(policy, members_[0].node, Incarnation(1)) {}

  struct Sight {
    absl::Duration at;
    bool holds_lease = true;
    uint64_t caught_up = 1;
    bool is_started = true;
  };
  std::vector<Order> Orders(const Sight& sight) {
    return guard_.Observe({.now = MonotonicTime(sight.at),
                           .matrix = {},
                           .holds_lease = sight.holds_lease,
                           .members = members_,
                           .healing = healing_,
                           .is_started = sight.is_started,
                           .caught_up = CatchUpNumber(sight.caught_up)});
  }
  ServiceState See(const Sight& sight) {
    Orders(sight);
    return guard_.service_state();
  }
  MonotonicTime NextDeadline() const { return guard_.NextDeadline(); }
  void BeginHealing() {
    const Catalog catalog;
    healing_.Apply(cluster::BeginHealing{.round = HealingRound(1), .members = members_},
                   queue::Time(1), catalog.state());
  }

 private:
  const std::vector<Member> members_ = {{.node = NodeId(1), .name = "a"},
                                        {.node = NodeId(2), .name = "b"}};
  Healing healing_;
  PartitionGuard guard_;
};

TEST(PartitionGuardTest, ServesOnlyWithACurrentCatalog) {
  OneGuard guard({});
  EXPECT_EQ(guard.See({.at = absl::Seconds(1), .is_started = false}), ServiceState::kStarting);
  EXPECT_EQ(guard.See({.at = absl::Seconds(2), .caught_up = 0}), ServiceState::kStarting);
  EXPECT_EQ(guard.See({.at = absl::Seconds(3)}), ServiceState::kServing);
  EXPECT_EQ(guard.See({.at = absl::Seconds(4), .holds_lease = false}), ServiceState::kMinority);
  EXPECT_EQ(guard.See({.at = absl::Seconds(5)}), ServiceState::kMinority);
  EXPECT_EQ(guard.See({.at = absl::Seconds(6), .caught_up = 2}), ServiceState::kServing);
}

// The merge may have ended in the entries that the node has not applied yet. If it took part, its
// new definitions would be lost.
TEST(PartitionGuardTest, TakesPartInAMergeOnlyWithACurrentCatalog) {
  OneGuard guard({.mode = PartitionMode::kAutoheal});
  guard.BeginHealing();
  EXPECT_THAT(guard.Orders({.at = absl::Seconds(1), .caught_up = 0}),
              ElementsAre(Order(CatchUp{CatchUpNumber(1)})));
  EXPECT_THAT(guard.Orders({.at = absl::Seconds(2)}), Contains(VariantWith<Propose>(_)));
}

TEST(PartitionGuardTest, RepeatsTheRequestToCatchUp) {
  OneGuard guard({});
  const auto orders = [&guard](absl::Duration at, bool holds_lease, uint64_t caught_up) {
    return guard.Orders({.at = at, .holds_lease = holds_lease, .caught_up = caught_up});
  };
  const auto catch_up = [](uint64_t number) {
    return ElementsAre(Order(CatchUp{CatchUpNumber(number)}));
  };
  EXPECT_THAT(orders(absl::Seconds(1), true, 0), catch_up(1));
  EXPECT_THAT(orders(absl::Milliseconds(1500), true, 0), IsEmpty());
  EXPECT_EQ(guard.NextDeadline(), MonotonicTime(absl::Seconds(2)));
  EXPECT_THAT(orders(absl::Seconds(2), true, 0), catch_up(1));
  EXPECT_EQ(guard.NextDeadline(), MonotonicTime(absl::Seconds(4)));
  // The next lease does not wait for the answer to the request of the last one.
  EXPECT_THAT(orders(absl::Milliseconds(2100), false, 0), IsEmpty());
  EXPECT_THAT(orders(absl::Milliseconds(2200), true, 0), catch_up(2));
}

// Other nodes may have changed the catalog between the two leases.
TEST(PartitionGuardTest, AnAnswerToARequestOfAnEarlierLeaseDoesNotCount) {
  OneGuard guard({});
  guard.See({.at = absl::Seconds(1)});
  guard.See({.at = absl::Seconds(2), .holds_lease = false});
  guard.See({.at = absl::Seconds(3), .caught_up = 1});
  guard.See({.at = absl::Seconds(4), .holds_lease = false, .caught_up = 1});
  EXPECT_EQ(guard.See({.at = absl::Seconds(5), .caught_up = 2}), ServiceState::kMinority);
  EXPECT_EQ(guard.See({.at = absl::Seconds(6), .caught_up = 3}), ServiceState::kServing);
}

// The server opens its ports before it calls the guard. The last other node may have failed in
// between.
TEST(PartitionGuardTest, ANodeThatLosesTheOthersDuringItsStartMustNotServe) {
  OneGuard guard({});
  EXPECT_THAT(guard.Orders({.at = absl::Seconds(1), .holds_lease = false}), IsEmpty());
  const OneGuard::Sight alone{.at = absl::Seconds(2), .holds_lease = false};
  EXPECT_THAT(
      guard.Orders(alone),
      ElementsAre(VariantWith<ChangeServiceState>(ChangeServiceState{ServiceState::kStarting})));
  EXPECT_THAT(guard.Orders(alone), IsEmpty());
}

TEST(PartitionGuardTest, ReportsWhenProvisionalServiceWillStart) {
  const PartitionPolicy policy{.mode = PartitionMode::kAutoheal};
  OneGuard guard(policy);
  EXPECT_EQ(guard.See({.at = absl::Seconds(1)}), ServiceState::kServing);
  EXPECT_EQ(guard.NextDeadline(), MonotonicTime(absl::InfiniteDuration()));
  EXPECT_EQ(guard.See({.at = absl::Seconds(2), .holds_lease = false}), ServiceState::kReduced);
  const MonotonicTime next = guard.NextDeadline();
  EXPECT_EQ(next, MonotonicTime(absl::Seconds(2) + policy.provisional_after));
  EXPECT_EQ(guard.See({.at = next.SinceZero(), .holds_lease = false}), ServiceState::kProvisional);
  EXPECT_EQ(guard.NextDeadline(), MonotonicTime(absl::InfiniteDuration()));
}

}  // namespace
}  // namespace warren::cluster
