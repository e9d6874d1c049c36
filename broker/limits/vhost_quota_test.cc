#include "broker/limits/vhost_quota.h"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

#include "base/clock.h"
#include "broker/limits/vhost_quotas.h"

namespace warren::broker::vhost_quota_test {
namespace {

// Three nodes with the vhost "v".
class VhostQuotaTest : public ::testing::Test {
 protected:
  void Limit(cluster::LimitValue cluster::VhostLimits::*which, cluster::LimitValue value) {
    cluster::Vhost vhost;
    vhost.name = "v";
    vhost.limits.*which = value;
    for (VhostQuotas& node : nodes_) {
      node.context().clock = &clock_;
      node.context().nodes = 3;
      node.Put(vhost);
    }
  }
  std::shared_ptr<VhostQuota> On(size_t node) { return nodes_[node].Find("v"); }
  void Exchange() {
    for (size_t from = 0; from < 3; ++from) {
      const std::string note = nodes_[from].TakeNote(nodes_[from].All(), /*only_news=*/false);
      for (const size_t to : {(from + 1) % 3, (from + 2) % 3})
        ASSERT_TRUE(nodes_[to].OnNote(raft::NodeId(from + 1), note));
    }
  }

  // Publishers on each node send as fast as they may, for a minute. Returns their messages.
  std::array<uint64_t, 3> Flood(const std::array<size_t, 3>& publishers) {
    std::array<uint64_t, 3> sent = {};
    std::array<std::vector<RateTurn>, 3> turns;
    for (int step = 0; step < 6000; ++step) {
      for (size_t node = 0; node < 3; ++node) {
        const std::shared_ptr<VhostQuota> quota = On(node);
        turns[node].resize(publishers[node]);
        for (RateTurn& turn : turns[node]) sent[node] += SendAll(*quota, &turn);
      }
      clock_.Advance(absl::Milliseconds(10));
      if (step % 10 == 9) Exchange();
    }
    return sent;
  }
  static uint64_t SendAll(VhostQuota& quota, RateTurn* turn) {
    uint64_t sent = 0;
    for (; !quota.Await(MessageDemand(1, 10), turn); ++sent) *turn = {};
    return sent;
  }

  base::ManualClock clock_;
  std::array<VhostQuotas, 3> nodes_;
};

TEST_F(VhostQuotaTest, RateHoldsHoweverThePublishersAreSpread) {
  using Spread = std::array<size_t, 3>;
  for (const Spread& spread : {Spread{1, 0, 0}, Spread{1, 1, 1}, Spread{8, 1, 0}}) {
    for (const int64_t rate : {10, 500}) {
      Limit(&cluster::VhostLimits::max_message_rate, rate);
      const std::array<uint64_t, 3> sent = Flood(spread);
      const double wanted = 60.0 * static_cast<double>(rate);
      EXPECT_NEAR(static_cast<double>(sent[0] + sent[1] + sent[2]), wanted, wanted / 10);
      EXPECT_GE(static_cast<double>(sent[1]), spread[1] > 0 ? wanted / 5 : 0);
    }
  }
}

TEST_F(VhostQuotaTest, ChangedRateEndsTheWait) {
  Limit(&cluster::VhostLimits::max_byte_rate, 0);
  RateTurn turn;
  EXPECT_TRUE(On(0)->Await(MessageDemand(1, 1000), &turn).is_endless());
  Limit(&cluster::VhostLimits::max_byte_rate, 100);
  EXPECT_EQ(On(0)->Await(MessageDemand(1, 1000), &turn).time, absl::Seconds(9));
  Limit(&cluster::VhostLimits::max_byte_rate, -1);
  EXPECT_FALSE(On(0)->Await(MessageDemand(1, 1000), &turn));
}

TEST_F(VhostQuotaTest, NodesTogetherReserveNoMoreThanTheRoom) {
  Limit(&cluster::VhostLimits::max_stored_bytes, 10'000);
  const QuotaCharge stored(On(2), VhostQuota::Gauge::kStored, 4000);
  Exchange();
  std::vector<QuotaCharge> reserved;
  for (size_t node = 0; node < 3; ++node) {
    for (QuotaCharge each; !On(node)->Reserve({100}, Overdraft::kNone, &each);)
      reserved.push_back(std::exchange(each, {}));
  }
  EXPECT_EQ(reserved.size(), 63u);  // One more for each node.
  QuotaCharge more;
  EXPECT_FALSE(On(0)->Reserve({6000}, Overdraft::kNone, &more).is_endless());
  EXPECT_TRUE(On(0)->Reserve({6001}, Overdraft::kNone, &more).is_endless());
  reserved.clear();
  EXPECT_FALSE(On(0)->Reserve({7000}, Overdraft::kConsumer, &more));
}

TEST_F(VhostQuotaTest, MemoryQuotaIsOfTheClusterAndItsDefaultOfEachNode) {
  Limit(&cluster::VhostLimits::max_memory_bytes, 1000);
  const QuotaCharge used = ChargeMemory(On(1), 900);
  Exchange();
  EXPECT_FALSE(On(0)->AdmitsMemory(101));
  Limit(&cluster::VhostLimits::max_memory_bytes, std::nullopt);
  for (VhostQuotas& node : nodes_) node.context().default_memory_bytes = 1000;
  EXPECT_TRUE(On(0)->AdmitsMemory(101));
  EXPECT_FALSE(On(1)->AdmitsMemory(101));
  const QuotaUse use = On(0)->Describe().back();
  EXPECT_EQ(use.used, std::nullopt);  // The context is not complete.
  EXPECT_TRUE(use.is_default);
  EXPECT_DOUBLE_EQ(use.fill, 0.9);
}

TEST_F(VhostQuotaTest, BuffersThatGrowOnAllNodesBetweenPeriodicReportsStayNearTheQuota) {
  constexpr int64_t kLimit = 100 << 20;
  Limit(&cluster::VhostLimits::max_memory_bytes, kLimit);
  std::array<QuotaCharge, 3> buffers;
  for (size_t node = 0; node < 3; ++node) {
    nodes_[node].context().report_soon = [this](const std::string&) { Exchange(); };
    buffers[node] = ChargeMemory(On(node));
  }
  int64_t used = 0;
  for (size_t node = 0; !buffers[node].IsFarBeyondMemory(); node = (node + 1) % 3) {
    buffers[node].Set(buffers[node].bytes() + (1 << 20));
    used += 1 << 20;
  }
  EXPECT_GT(used, kLimit);
  EXPECT_LT(used, kLimit / 100 * 120);
}

TEST_F(VhostQuotaTest, SocketBuffersRefuseNoClientWithTheDefault) {
  Limit(&cluster::VhostLimits::max_memory_bytes, 1000);
  nodes_[0].context().default_memory_bytes = 1000;
  const QuotaCharge buffers(On(0), VhostQuota::Gauge::kSocketBuffers, 5000);
  EXPECT_FALSE(On(0)->AdmitsMemory(1));
  Limit(&cluster::VhostLimits::max_memory_bytes, std::nullopt);
  EXPECT_TRUE(On(0)->AdmitsMemory(1));
}

TEST_F(VhostQuotaTest, MessagesInMemoryGetHalfOfTheMemoryQuotaButNothingOfItsDefault) {
  Limit(&cluster::VhostLimits::max_memory_bytes, 1000);
  const QuotaCharge messages(On(1), VhostQuota::Gauge::kStoredInMemory, 400);
  Exchange();
  QuotaCharge reserved;
  EXPECT_EQ(On(0)->FindFull({101, 101}, Overdraft::kNone), Quota::kMemoryBytes);
  EXPECT_FALSE(On(0)->Reserve({5000}, Overdraft::kNone, &reserved));
  EXPECT_FALSE(On(0)->Reserve({100, 100}, Overdraft::kNone, &reserved));
  EXPECT_TRUE(On(0)->Reserve({100, 100}, Overdraft::kNone, &reserved));
  EXPECT_TRUE(On(0)->AdmitsMemory(600));
  EXPECT_FALSE(On(0)->AdmitsMemory(601));
  EXPECT_DOUBLE_EQ(On(0)->Describe().back().fill, 0.8);
  const QuotaCharge clients = ChargeMemory(On(0), 550);
  EXPECT_FALSE(On(0)->HasRoomFor({51, 51}, Overdraft::kNone));
  Limit(&cluster::VhostLimits::max_memory_bytes, std::nullopt);
  nodes_[1].context().default_memory_bytes = 100;
  EXPECT_TRUE(On(1)->AdmitsMemory(100));
  EXPECT_FALSE(On(1)->limits_publishers());
}

TEST_F(VhostQuotaTest, DeadLettersGrowOnlySoFar) {
  Limit(&cluster::VhostLimits::max_stored_bytes, 1000);
  QuotaCharge stored(On(0), VhostQuota::Gauge::kStored, 1 << 20);
  EXPECT_FALSE(On(0)->IsFarBeyondRoom({300}));
  stored.Set(33 << 20);
  EXPECT_TRUE(On(0)->IsFarBeyondRoom({300}));
  EXPECT_FALSE(On(0)->IsFarBeyondRoom({}));
}

TEST_F(VhostQuotaTest, TruncatedNoteHasNoEffect) {
  Limit(&cluster::VhostLimits::max_stored_bytes, 1000);
  const QuotaCharge stored(On(1), VhostQuota::Gauge::kStored, 1000);
  std::string note = nodes_[1].TakeNote(nodes_[1].All(), /*only_news=*/false);
  note.pop_back();
  EXPECT_TRUE(nodes_[0].OnNote(raft::NodeId(2), note));
  EXPECT_TRUE(On(0)->HasRoomFor({1000}, Overdraft::kNone));
  EXPECT_EQ(nodes_[0].LastNoteOf(raft::NodeId(2)), std::nullopt);
}

TEST_F(VhostQuotaTest, UseIsUnknownWhileAnotherNodeReplaysItsQueues) {
  Limit(&cluster::VhostLimits::max_stored_bytes, 1000);
  Exchange();
  nodes_[0].context().is_complete = true;
  nodes_[1].context().replaying_shards = 1;
  Exchange();
  EXPECT_FALSE(nodes_[0].context().is_complete);
  EXPECT_EQ(nodes_[0].LastNoteOf(raft::NodeId(2)), std::nullopt);
  nodes_[1].context().replaying_shards = 0;
  Exchange();
  EXPECT_NE(nodes_[0].LastNoteOf(raft::NodeId(2)), std::nullopt);
}

}  // namespace
}  // namespace warren::broker::vhost_quota_test
