// A shard with handles to queues of real nodes, and a user of these handles.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/queues/session_handles.h"
#include "replication/testing/test_cluster.h"

namespace warren::broker {

// A client that publishes, consumes and gets, and records its calls.
class User final : public QueuePublisher, public QueueConsumer, public QueueGetter {
 public:
  void OnOutcome(QueueHandle&, PublishTicket first, PublishTicket last,
                 replication::PublishOutcome::Kind kind, queue::Refusal) override {
    EXPECT_FALSE(calling);
    const uint64_t count = last - first + 1;
    if (kind == replication::PublishOutcome::Kind::kConfirmed) confirmed += count;
    if (kind == replication::PublishOutcome::Kind::kRefused) refused += count;
    if (kind == replication::PublishOutcome::Kind::kUnknown) unknown += count;
  }
  void OnRoom(QueueHandle&) override { ++rooms; }
  void OnAttached(QueueHandle&) override { ++attached; }
  void OnDelivered(QueueHandle&, std::span<const replication::DeliveredMessage> messages) override {
    EXPECT_FALSE(calling);
    for (const auto& message : messages) {
      bodies.emplace_back(message.content.view());
      keys.push_back(message.key);
    }
  }
  void OnLost(QueueHandle&, queue::KeyRange) override {}
  void OnActive(QueueHandle&, bool) override {}
  void OnEnd(QueueHandle&, ConsumerEnd why) override {
    EXPECT_FALSE(calling);
    ends.push_back(why);
  }
  void OnGot(QueueHandle&, const replication::DeliveredMessage* message, uint64_t ready_left,
             bool gone) override {
    EXPECT_FALSE(calling);
    ++gots;
    got_gone = got_gone || gone;
    left = ready_left;
    if (message != nullptr) {
      bodies.emplace_back(message->content.view());
      keys.push_back(message->key);
    }
  }
  void OnNoLeader(QueueHandle&) override { ++gots_without_leader; }

  bool calling = false;
  uint64_t confirmed = 0;
  uint64_t refused = 0;
  uint64_t unknown = 0;
  int rooms = 0;
  int attached = 0;
  int gots = 0;
  int gots_without_leader = 0;
  bool got_gone = false;
  uint64_t left = 0;
  std::vector<std::string> bodies;
  std::vector<queue::OrderKey> keys;
  std::vector<ConsumerEnd> ends;
};

// The handles of a shard of node 1 to a queue on the node `home`.
class SessionHandlesTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kGroup = 7;

  explicit SessionHandlesTest(uint64_t nodes = 1, replication::NodeId home = replication::NodeId(1))
      : cluster_(nodes) {
    EXPECT_TRUE(cluster_.Declare(kGroup, {}, {home}, replication::Durability::kInMemory).ok());
    auto record = std::make_shared<cluster::Queue>();
    record->vhost = "/";
    record->name = "q";
    record->group = replication::GroupId(kGroup);
    record->members = {home};
    queue_ = std::move(record);
    Begin({});
  }
  ~SessionHandlesTest() override {
    if (cluster_.IsUp(1)) cluster_.Stop(1);
  }

  void Begin(QueueHandleConfig config) {
    On([&](replication::Shard& shard) {
      handles_ =
          std::make_unique<SessionHandles>(config, &shard, [this](absl::AnyInvocable<void()> task) {
            cluster_[1].Post(0, [task = std::move(task)](replication::Shard&) mutable { task(); });
          });
    });
  }
  void On(absl::AnyInvocable<void(replication::Shard&)> task) {
    cluster_[1].Do(0, std::move(task));
  }
  bool Await(std::function<bool()> holds) {
    return replication::TestCluster::Await([&] {
      bool result = false;
      On([&](replication::Shard&) { result = holds(); });
      return result;
    });
  }
  bool AwaitWithTicks(std::function<bool()> holds) {
    return Await([&] {
      handles_->Tick();
      return holds();
    });
  }
  static bool Publish(QueueHandle& handle, User& user, uint64_t ticket, const std::string& body) {
    queue::NewMessage message;
    message.size = static_cast<uint32_t>(body.size());
    user.calling = true;
    const bool taken = handle.Publish(&user, PublishTicket(ticket), std::move(message),
                                      base::BytesChain(base::Bytes::Copy(body)));
    user.calling = false;
    return taken;
  }

  replication::TestCluster cluster_;
  std::shared_ptr<const cluster::Queue> queue_;
  std::unique_ptr<SessionHandles> handles_;
  User a_;
  User b_;
};

}  // namespace warren::broker
