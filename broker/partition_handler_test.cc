#include "broker/partition_handler.h"

#include <memory>
#include <optional>
#include <utility>

#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"

#include "base/threads/poll.h"
#include "broker/broker.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "tests/support/status_matchers.h"

namespace warren::broker {
namespace {

using cluster::ServiceState;
using ::warren::testing::IsOk;

class PartitionHandlerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    BrokerConfig config;
    config.alarms.disk_free_absolute = 0;
    config.alarms.memory_relative = 0;
    replication::NodeConfig node;
    node.directory = directory_.File("node");
    node.cluster = "test";
    node.name = "node-1";
    node.shards = 2;
    node.log.segment_bytes = 8 << 20;
    node.log.disk_free_min = 0;
    node.log.reserve_bytes = 1 << 20;
    auto opened = Broker::Open(std::move(config), std::move(node), {});
    ASSERT_THAT(opened.status(), IsOk());
    broker_ = *std::move(opened);
    handler_ = std::make_unique<PartitionHandler>(
        cluster::PartitionPolicy(),
        PartitionHandler::Platform{.core = &broker_->core(),
                                   .holds_lease = [this] { return holds_lease_; },
                                   .serve = [this](ServiceState state) { state_ = state; }});
  }
  bool Reaches(ServiceState state) {
    return base::PollUntil({.within = absl::Seconds(30)}, [this, state] {
      handler_->Look();
      return state_ == state;
    });
  }

  log::TempDir directory_;
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<PartitionHandler> handler_;
  bool holds_lease_ = true;
  std::optional<ServiceState> state_;
};

TEST_F(PartitionHandlerTest, ServesWithALeaseAndACurrentCatalog) {
  EXPECT_TRUE(Reaches(ServiceState::kServing));
  holds_lease_ = false;
  handler_->Look();
  EXPECT_EQ(state_, ServiceState::kMinority);
  holds_lease_ = true;
  handler_->Look();
  EXPECT_EQ(state_, ServiceState::kMinority);
  EXPECT_TRUE(Reaches(ServiceState::kServing));
}

// A large import of definitions occupies the catalog's shard for a long time. Clients on the other
// shards must be disconnected nevertheless.
TEST_F(PartitionHandlerTest, DoesNotWaitForTheCatalog) {
  absl::Notification is_done;
  broker_->node().Post(broker_->core().catalog().shard(),
                       [&](replication::Shard&) { is_done.WaitForNotification(); });
  handler_->Look();
  EXPECT_EQ(state_, std::nullopt);
  is_done.Notify();
  EXPECT_TRUE(Reaches(ServiceState::kServing));
}

}  // namespace
}  // namespace warren::broker
