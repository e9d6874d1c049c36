// The partition test cases of RabbitMQ, under their original names, as tests of the decisions. In a
// partial partition, Warren keeps a majority running where RabbitMQ stops it.
#include "gtest/gtest.h"

#include "cluster/partitions/history.h"
#include "cluster/partitions/testing/guard_cluster.h"

namespace warren::cluster {
namespace {

using testing::GuardCluster;
using testing::kWhile;

PartitionPolicy PauseIfAllDown(std::vector<std::string> listed, bool recovers_by_itself = false) {
  return {.mode = PartitionMode::kPauseIfAllDown,
          .listed = std::move(listed),
          .recovers_by_itself = recovers_by_itself};
}

class PartitionLegacyCasesTest : public ::testing::Test {
 protected:
  static GuardCluster Three(const PartitionPolicy& policy) {
    GuardCluster guard_cluster({"a", "b", "c"}, policy);
    guard_cluster.Pass(kWhile);
    EXPECT_TRUE(guard_cluster.AllServe());
    return guard_cluster;
  }
  // Defines a queue on each provisional node, repairs all connections, and expects the cluster to
  // recover.
  static void ExpectHealed(GuardCluster& guard_cluster) {
    for (const char* name : {"a", "b", "c"}) {
      if (guard_cluster.ServiceStateOf(name) == ServiceState::kProvisional)
        guard_cluster.DefineQueue(name, "orders", 1);
    }
    guard_cluster.MendAll();
    guard_cluster.Pass(kWhile);
    EXPECT_TRUE(guard_cluster.AllServe());
    for (const char* name : {"a", "b", "c"})
      EXPECT_EQ(guard_cluster.OverlayOf(name).size(), 0u) << name;
  }
};

// A caller that is slower than the failure detector must not make the node believe that it was
// disconnected.
TEST_F(PartitionLegacyCasesTest, CtlTicktimeSync) {
  GuardCluster guard_cluster = Three({});
  const size_t orders = guard_cluster.orders();
  for (int call = 0; call < 5; ++call) {
    guard_cluster.Pass(absl::Seconds(5));
    guard_cluster.Look("a");
  }
  EXPECT_TRUE(guard_cluster.AllServe());
  EXPECT_EQ(guard_cluster.orders(), orders);
}

TEST_F(PartitionLegacyCasesTest, PromptDisconnectDetection) {
  GuardCluster guard_cluster({"a", "b"}, {});
  guard_cluster.Pass(kWhile);
  guard_cluster.Cut("a", "b");
  guard_cluster.Look("a");
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kMinority);
}

// Both sides continue, and their definitions stay separate until an operator starts the healing.
TEST_F(PartitionLegacyCasesTest, Ignore) {
  GuardCluster guard_cluster = Three({.mode = PartitionMode::kIgnore});
  guard_cluster.CutOff("a");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kProvisional);
  EXPECT_TRUE(guard_cluster.Serves("b") && guard_cluster.Serves("c"));
  guard_cluster.DefineQueue("a", "orders", 1);
  guard_cluster.MendAll();
  guard_cluster.Pass(absl::Minutes(10));
  EXPECT_TRUE(guard_cluster.AllServe());
  EXPECT_EQ(guard_cluster.OverlayOf("a").size(), 1u);
  EXPECT_EQ(guard_cluster.healing().round(), HealingRound(0));
}

TEST_F(PartitionLegacyCasesTest, PauseMinorityOnDown) {
  GuardCluster guard_cluster = Three({});
  guard_cluster.Kill("b");
  guard_cluster.Pass(kWhile);
  EXPECT_TRUE(guard_cluster.Serves("a"));
  guard_cluster.Kill("c");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kMinority);
}

TEST_F(PartitionLegacyCasesTest, PauseMinorityOnBlocked) {
  GuardCluster guard_cluster = Three({});
  guard_cluster.CutOff("a");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kMinority);
  EXPECT_TRUE(guard_cluster.Serves("b") && guard_cluster.Serves("c"));
  ExpectHealed(guard_cluster);
}

TEST_F(PartitionLegacyCasesTest, PauseIfAllDownOnDown) {
  GuardCluster guard_cluster = Three(PauseIfAllDown({"c"}));
  guard_cluster.Kill("b");
  guard_cluster.Pass(kWhile);
  EXPECT_TRUE(guard_cluster.Serves("a") && guard_cluster.Serves("c"));
  guard_cluster.Kill("c");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kNoListedNode);
}

TEST_F(PartitionLegacyCasesTest, PauseIfAllDownOnBlocked) {
  GuardCluster guard_cluster = Three(PauseIfAllDown({"c"}));
  guard_cluster.CutOff("a");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kNoListedNode);
  EXPECT_TRUE(guard_cluster.Serves("b") && guard_cluster.Serves("c"));
  ExpectHealed(guard_cluster);
}

// For both kinds of queues: no message is confirmed after the cut, so no confirmed message can be
// on the losing side.
TEST_F(PartitionLegacyCasesTest, PauseMinorityFalsePromises) {
  GuardCluster guard_cluster({"a", "b"}, {});
  guard_cluster.Pass(kWhile);
  guard_cluster.Cut("a", "b");
  guard_cluster.Look("a");
  guard_cluster.Look("b");
  EXPECT_TRUE(IsFenced(guard_cluster.ServiceStateOf("a")) &&
              IsFenced(guard_cluster.ServiceStateOf("b")));
  guard_cluster.Pass(absl::Minutes(1));
  EXPECT_TRUE(IsFenced(guard_cluster.ServiceStateOf("a")) &&
              IsFenced(guard_cluster.ServiceStateOf("b")));
}

// The side without a listed node confirms nothing, and the messages that the other side confirms
// survive.
TEST_F(PartitionLegacyCasesTest, PauseIfAllDownFalsePromises) {
  GuardCluster guard_cluster({"a", "b"}, PauseIfAllDown({"b"}, true));
  guard_cluster.Pass(kWhile);
  guard_cluster.Cut("a", "b");
  guard_cluster.Look("a");
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kNoListedNode);
  guard_cluster.Pass(kWhile);
  ASSERT_EQ(guard_cluster.ServiceStateOf("b"), ServiceState::kProvisional);
  guard_cluster.DefineQueue("b", "orders", 100'000);
  guard_cluster.MendAll();
  guard_cluster.Pass(kWhile);
  EXPECT_TRUE(guard_cluster.AllServe());
  EXPECT_TRUE(guard_cluster.HasQueue("orders"));
}

TEST_F(PartitionLegacyCasesTest, Autoheal) {
  GuardCluster guard_cluster = Three({.mode = PartitionMode::kAutoheal});
  guard_cluster.Cut("b", "c");
  guard_cluster.Pass(kWhile);
  ExpectHealed(guard_cluster);
  guard_cluster.Cut("a", "c");
  guard_cluster.Cut("b", "c");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("c"), ServiceState::kProvisional);
  ExpectHealed(guard_cluster);
  for (const char* name : {"a", "b", "c"}) guard_cluster.CutOff(name);
  guard_cluster.Pass(kWhile);
  ExpectHealed(guard_cluster);
  EXPECT_EQ(guard_cluster.healing().round(), HealingRound(2));
}

TEST_F(PartitionLegacyCasesTest, AutohealAfterPauseIfAllDown) {
  GuardCluster guard_cluster = Three(PauseIfAllDown({"b", "c"}, true));
  guard_cluster.Cut("b", "c");
  guard_cluster.Pass(kWhile);
  ExpectHealed(guard_cluster);
  guard_cluster.Cut("a", "c");
  guard_cluster.Cut("b", "c");
  guard_cluster.Pass(kWhile);
  ExpectHealed(guard_cluster);
  for (const char* name : {"a", "b", "c"}) guard_cluster.CutOff(name);
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kNoListedNode);
  EXPECT_EQ(guard_cluster.ServiceStateOf("b"), ServiceState::kProvisional);
  ExpectHealed(guard_cluster);
}

TEST_F(PartitionLegacyCasesTest, AutohealMultiplePartialPartitions) {
  GuardCluster guard_cluster = Three({.mode = PartitionMode::kAutoheal});
  for (int flap = 0; flap < 6; ++flap) {
    const char* peer = flap % 2 == 0 ? "b" : "c";
    guard_cluster.Cut("a", peer);
    guard_cluster.Pass(absl::Milliseconds(700));
    guard_cluster.Mend("a", peer);
    guard_cluster.Pass(absl::Milliseconds(200));
  }
  ExpectHealed(guard_cluster);
}

TEST_F(PartitionLegacyCasesTest, AutohealUnexpectedFinish) {
  Healing healing;
  const Catalog catalog;
  const auto steps = healing.Apply(
      SettleOverlay{.round = HealingRound(0), .node = NodeId(2), .life = Incarnation(1)},
      queue::Time(1), catalog.state());
  EXPECT_TRUE(steps.empty());
  EXPECT_TRUE(std::holds_alternative<Healing::Idle>(healing.phase()));
}

// Node a loses b and then c, which detects the failure late: b and c stay together.
TEST_F(PartitionLegacyCasesTest, PartialFalsePositive) {
  GuardCluster guard_cluster = Three({.mode = PartitionMode::kAutoheal});
  guard_cluster.Cut("a", "b");
  guard_cluster.Look("a");
  guard_cluster.Look("b");
  guard_cluster.Cut("a", "c");
  guard_cluster.Look("a");
  guard_cluster.Pass(kWhile);
  EXPECT_EQ(guard_cluster.ServiceStateOf("a"), ServiceState::kProvisional);
  EXPECT_TRUE(guard_cluster.Serves("b") && guard_cluster.Serves("c"));
}

// RabbitMQ turns it into a full partition. Here it remains partial, and no node has to leave.
TEST_F(PartitionLegacyCasesTest, PartialToFull) {
  GuardCluster guard_cluster = Three({.mode = PartitionMode::kAutoheal});
  guard_cluster.Cut("a", "b");
  guard_cluster.Pass(absl::Minutes(1));
  EXPECT_TRUE(guard_cluster.AllServe());
}

// RabbitMQ pauses a and b.
TEST_F(PartitionLegacyCasesTest, PartialPauseMinority) {
  GuardCluster guard_cluster = Three({});
  guard_cluster.Cut("a", "b");
  guard_cluster.Pass(absl::Minutes(1));
  EXPECT_TRUE(guard_cluster.AllServe());
  ExpectHealed(guard_cluster);
}

// RabbitMQ pauses a, which cannot reach b directly.
TEST_F(PartitionLegacyCasesTest, PartialPauseIfAllDown) {
  GuardCluster guard_cluster = Three(PauseIfAllDown({"b"}));
  guard_cluster.Cut("a", "b");
  guard_cluster.Pass(absl::Minutes(1));
  EXPECT_TRUE(guard_cluster.AllServe());
  ExpectHealed(guard_cluster);
}

}  // namespace
}  // namespace warren::cluster
