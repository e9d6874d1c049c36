#include "broker/quotas/count_exchange.h"

#include <memory>
#include <string>

#include "gtest/gtest.h"

#include "replication/testing/test_cluster.h"

namespace warren::broker {
namespace {

using replication::NodeId;
using replication::Shard;
using replication::TestCluster;

constexpr ConnectionCounts::Limits kNone = {};

class CountExchangeTest : public ::testing::Test {
 protected:
  CountExchangeTest() {
    for (uint64_t node = 1; node <= 2; ++node) {
      cluster_[node].Do(0, [&](Shard& shard) {
        ConnectionCounts* const counts = &counts_[node];
        exchange_[node] = std::make_unique<CountExchange>(&shard, counts);
        shard.SetNoteTaker([counts](NodeId from, const base::Bytes& note) {
          EXPECT_TRUE(TakeCountNote(from, note, counts));
        });
      });
    }
  }
  void Tick(uint64_t node) {
    cluster_[node].Do(0, [&](Shard&) { exchange_[node]->Tick(); });
  }

  ConnectionCounts counts_[3];  // Indexed by node.
  std::unique_ptr<CountExchange> exchange_[3];
  TestCluster cluster_{2};
};

TEST_F(CountExchangeTest, ReachableNodesExchangeTheirConnectionCounts) {
  EXPECT_EQ(counts_[1].Add("v", "u", kNone), OverLimit::kNone);
  // The first tick that finds the other node sends all counts.
  EXPECT_TRUE(TestCluster::Await([&] {
    Tick(1);
    return counts_[2].InVhost("v") == 1 && counts_[2].OfUser("u") == 1;
  }));
  EXPECT_EQ(counts_[1].Add("v", "u", kNone), OverLimit::kNone);
  cluster_[1].Do(0, [&](Shard&) { exchange_[1]->SendChanges(); });
  EXPECT_TRUE(TestCluster::Await([&] { return counts_[2].InVhost("v") == 2; }));
  counts_[1].Remove("v", "u");
  counts_[1].Remove("v", "u");
  cluster_[1].Do(0, [&](Shard&) { exchange_[1]->SendChanges(); });
  EXPECT_TRUE(TestCluster::Await([&] { return counts_[2].InVhost("v") == 0; }));

  EXPECT_EQ(counts_[1].Add("v", "u", kNone), OverLimit::kNone);
  cluster_[1].Do(0, [&](Shard&) { exchange_[1]->SendChanges(); });
  EXPECT_TRUE(TestCluster::Await([&] { return counts_[2].InVhost("v") == 1; }));
  cluster_.Stop(1);
  EXPECT_TRUE(TestCluster::Await([&] {
    Tick(2);
    return counts_[2].InVhost("v") == 0;
  }));
}

TEST(CountNoteTest, OtherNotesAreIgnored) {
  ConnectionCounts counts;
  const std::string header(8, '\0');
  for (const std::string& note :
       {std::string(), std::string("\1\0\0\0\0\0\0\0\1", 9), header, header + "\3",
        header + "\2\7\1v\1", header + "\2" + std::string(1, '\0') + "\5v"}) {
    EXPECT_FALSE(TakeCountNote(NodeId(2), base::Bytes::Copy(note), &counts));
  }
  EXPECT_EQ(counts.InVhost("v"), 0u);
}

}  // namespace
}  // namespace warren::broker
