#include "broker/standby/copies/copy_replica.h"

#include <functional>
#include <memory>

#include "gtest/gtest.h"

#include "broker/ports/group_kinds.h"
#include "replication/session/queue_replica.h"
#include "replication/session/testing/fake_session_host.h"
#include "replication/testing/test_cluster.h"

namespace warren::replication {
namespace {

constexpr GroupId kGroup{7};

void AddCopies(NodePlatform& platform) {
  const auto make = [](Group* group) {
    return std::make_unique<broker::CopyReplica>(broker::kQueueCopyKind, group, base::Logger(),
                                                 standby::PlantedBug(), [] { return UINT64_MAX; });
  };
  platform.machines[broker::kQueueCopyKind] = {
      .make = make, .traits = {.tracks_entry_sizes = true, .copy_of = GroupKind::kQueue}};
}

// The copy has refused a session that would not ask again within the test.
class CopyReplicaTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const GroupSpec spec{
        .group = kGroup,
        .kind = broker::kQueueCopyKind,
        .voters = {NodeId(1)},
        .state = broker::CopyReplica::InitialState(QueueReplica::InitialState({}))};
    ASSERT_TRUE(cluster_[1].CreateGroup(spec).ok());
    ASSERT_TRUE(cluster_.Ready(1, kGroup.value()).ok());
    cluster_[1].Do(0, [this](Shard& shard) {
      SessionConfig config;
      config.attach_timeout = config.retry_min = config.retry_max = absl::Hours(1);
      session_ = shard.OpenSession(config, kGroup, cluster_.All(), &listener_);
    });
    ASSERT_TRUE(cluster_.Ready(1, kGroup.value()).ok());  // Answered after the session.
  }

  // Returns whether the condition has become true after the request.
  bool AskAndAwait(const Question& question, const std::function<bool()>& condition) {
    cluster_[1].Do(0, [&](Shard& shard) {
      EXPECT_FALSE(condition());
      shard.Ask(kGroup, cluster_.All(), question, absl::Minutes(1), [](const Reply&) {});
    });
    return TestCluster::Await([&] {
      bool holds = false;
      cluster_[1].Do(0, [&](Shard&) { holds = condition(); });
      return holds;
    });
  }

  FakeSessionListener listener_;
  TestCluster cluster_{1, {.configure = {}, .platform = AddCopies}};
  Session* session_ = nullptr;
};

TEST_F(CopyReplicaTest, TakeOverWakesSessions) {
  const standby::CopyCall call{.take_over = standby::TakeOverOptions()};
  EXPECT_TRUE(AskAndAwait(MachineCall{standby::Encode(call).Flatten()},
                          [this] { return session_->leader() == NodeId(1); }));
}

TEST_F(CopyReplicaTest, DeletionEndsSessions) {
  EXPECT_TRUE(AskAndAwait(queue::Remove(), [this] { return !listener_.ended.empty(); }));
}

}  // namespace
}  // namespace warren::replication
