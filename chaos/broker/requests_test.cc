// Requests whose copies or answers are delayed or lost at the worst moment.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/catalog/queue_types.h"
#include "chaos/broker/amqp_client.h"
#include "chaos/broker/simulation.h"
#include "chaos/broker/world.h"

namespace warren::broker_sim {
namespace {

using replication::Counted;
using replication::Group;
using replication::Reply;
using replication::StreamClass;

BrokerSetup CalmSetup() {
  BrokerSetup setup = DrawSetup(1);
  setup.nodes = 4;
  setup.every = {};
  setup.partitions = {};
  setup.network.delay_min = setup.network.delay_max = Milliseconds(20);
  setup.broker.cluster.balances_homes = false;
  return setup;
}

// The catalog's leader is n1. "quorum-1" is on n2, n3 and n4, and "classic-0" on n4.
class LateRequestTest : public ::testing::Test, public AmqpUser {
 protected:
  void SetUp() override {
    ASSERT_TRUE(world_.Prepare());
    world_.timeline().Run(Seconds(5));  // All members can vote, and know the protocol version.
    client_.Connect(world_.ProcessOn(NodeId(3)), "guest", "guest");
    ASSERT_TRUE(Await([this] { return client_.IsOpen(); }));
  }

  void OnOpen() override {
    client_.Call(amqp::ConfirmSelect{}, [](const amqp::Method&) {});
  }
  void OnChannelClosed(uint16_t, std::string_view) override {}
  void OnLost() override {}
  void OnConfirm(uint64_t last, bool, bool is_stored) override {
    confirmed_ = is_stored ? last : 0;
  }

  bool Await(const node_sim::Timeline::Condition& holds) {
    return world_.timeline().Run(Seconds(60), holds);
  }
  Node& At(uint64_t node) { return *world_.nodes()[node - 1]; }
  void Stall(uint64_t from, uint64_t to) {
    world_.network().Stall(NodeId(from), NodeId(to), StreamClass::kData);
  }
  void EndStall(uint64_t from, uint64_t to) {
    world_.network().EndStall(NodeId(from), NodeId(to), StreamClass::kData);
    world_.timeline().Run(Seconds(2));
  }

  // ---- The queue of the test

  void Use(const std::string& name) {
    queue_ = world_.CatalogOf(At(1)).FindVhost("/")->queues.at(name);
  }
  void Publish(int messages) {
    uint64_t last = 0;
    for (int i = 0; i < messages; ++i) last = client_.Publish("", queue_->name, "m");
    ASSERT_TRUE(Await([&] { return confirmed_ == last; }));
  }
  uint64_t ReadyOn(uint64_t node) {
    return broker::TypeOf(*queue_).counts(*At(node).Find(queue_->group)->machine()).ready;
  }
  template <typename Task>
  void OnGroup(uint64_t node, Task task) {
    At(node).Do(At(node).ShardOfGroup(queue_->group),
                [task, group = queue_->group](Shard& shard) { task(*shard.Find(group)); });
  }
  void MakeLeader(uint64_t node) {
    for (const NodeId member : queue_->members) {
      OnGroup(member.value(), [node](Group& group) {
        if (group.leads() && group.self() != NodeId(node)) group.TransferLeadership(NodeId(node));
      });
    }
    ASSERT_TRUE(Await([&] { return At(node).Find(queue_->group)->leads(); }));
  }
  void AskFrom(uint64_t node, const replication::Question& question) {
    reply_.reset();
    At(node).Do(0, [this, question](Shard& shard) {
      shard.Ask(queue_->group, queue_->members, question, absl::Seconds(30),
                [this](Reply reply) { reply_ = std::move(reply); });
    });
  }
  bool AwaitReply() {
    return Await([this] { return reply_.has_value(); });
  }
  bool SetLimit(int messages) {
    return world_.Order(cluster::PutPolicy{.policy = {.vhost = "/",
                                                      .name = "limit",
                                                      .pattern = queue_->name,
                                                      .definition = {{"max-length", messages}}}});
  }
  std::optional<uint64_t> LimitOn(uint64_t node) {
    return broker::TypeOf(*queue_).config(*At(node).Find(queue_->group)->machine()).max_length;
  }
  // As after recover_majority, which can leave the catalog with fewer entries.
  void RaiseVersionAboveTheCatalog(uint64_t version = 1'000'000) {
    At(1).Do(0, [this, version](Shard& shard) {
      shard.Configure(queue_->group, queue_->members, {queue_->config, version}, absl::Seconds(30),
                      [this](Reply reply) { reply_ = std::move(reply); });
    });
    ASSERT_TRUE(AwaitReply());
  }
  // Requires: n3 leads, and a request of n2 with the limit 1 is stalled on its way there. n3
  // becomes responsible and applies a higher limit, which n2 does not learn before its request
  // arrives. Before that, the catalog gets this number of `other_entries`.
  void ExpectThatALaterLimitStays(int other_entries = 0) {
    Stall(1, 2);
    for (int i = 0; i < other_entries; ++i)
      ASSERT_TRUE(world_.Order(cluster::ForgetGroups{.groups = {}}));
    ASSERT_TRUE(world_.Order(
        cluster::PlaceQueue{.group = queue_->group, .members = {NodeId(3), NodeId(2), NodeId(4)}}));
    ASSERT_TRUE(SetLimit(200));
    ASSERT_TRUE(Await([this] { return LimitOn(3) == 200u; }));
    Publish(3);
    EndStall(2, 3);
    EndStall(1, 2);
    EXPECT_EQ(LimitOn(3), 200u);
    EXPECT_EQ(ReadyOn(3), 3u);
  }

  World world_{CalmSetup(), nullptr};
  AmqpClient client_{this};
  uint64_t confirmed_ = 0;
  std::shared_ptr<const cluster::Queue> queue_;
  std::optional<Reply> reply_;
};

TEST_F(LateRequestTest, PurgeIsNotExecutedAfterItsAnswer) {
  Use("quorum-1");
  MakeLeader(2);
  Stall(1, 2);
  AskFrom(1, queue::Purge());
  MakeLeader(4);
  ASSERT_TRUE(AwaitReply());
  ASSERT_EQ(reply_->code, absl::StatusCode::kOk);
  MakeLeader(2);
  Publish(3);
  EndStall(1, 2);
  EXPECT_EQ(ReadyOn(2), 3u);
}

TEST_F(LateRequestTest, RefusedDeletionIsNotExecutedLater) {
  Use("quorum-1");
  MakeLeader(2);
  Publish(1);
  Stall(1, 2);
  AskFrom(1, queue::Remove{.if_unused = false, .if_empty = true});
  MakeLeader(4);
  ASSERT_TRUE(AwaitReply());
  ASSERT_EQ(reply_->text, "not empty");
  MakeLeader(2);
  AskFrom(3, queue::Purge());
  ASSERT_TRUE(AwaitReply());
  EndStall(1, 2);
  EXPECT_NE(At(2).Find(queue_->group), nullptr);
}

TEST_F(LateRequestTest, NextLeaderAnswersWithTheFirstResult) {
  Use("quorum-1");
  MakeLeader(2);
  Publish(3);
  AskFrom(1, queue::Purge());
  ASSERT_TRUE(Await([this] { return ReadyOn(2) == 0; }));
  Stall(2, 1);
  At(2).CutPower(0);
  ASSERT_TRUE(AwaitReply());
  EXPECT_EQ(reply_->answer, replication::Answer(Counted{3}));
}

TEST_F(LateRequestTest, ResultSurvivesASnapshotAndARestart) {
  Use("classic-0");
  Publish(3);
  AskFrom(1, queue::Purge());
  ASSERT_TRUE(Await([this] { return ReadyOn(4) == 0; }));
  Stall(4, 1);
  const raft::Index purged = At(4).Find(queue_->group)->last_applied().id.index;
  OnGroup(4, [](Group& group) { group.WantSnapshot(); });
  ASSERT_TRUE(Await([&] { return At(4).log().Describe(queue_->group)->base.id.index >= purged; }));
  At(4).Kill();
  EndStall(4, 1);
  ASSERT_FALSE(reply_.has_value());
  At(4).Start();
  ASSERT_TRUE(AwaitReply());
  EXPECT_EQ(reply_->answer, replication::Answer(Counted{3}));
}

TEST_F(LateRequestTest, NextLeaderOfTheCatalogAnswersWithTheFirstResult) {
  cluster::DeclareQueue declare;
  declare.vhost = "/";
  declare.name = "once";
  declare.members = {NodeId(3)};
  std::optional<cluster::Outcome> outcome;
  world_.ProcessOn(NodeId(3))->core().catalog().Submit(
      0, declare, [&outcome](cluster::Outcome answer) { outcome = std::move(answer); }, "");
  ASSERT_TRUE(Await([this] { return world_.CatalogOf(At(1)).FindQueue("/", "once") != nullptr; }));
  At(1).CutPower(0);
  ASSERT_TRUE(Await([&] { return outcome.has_value(); }));
  EXPECT_TRUE(outcome->ok());
  EXPECT_TRUE(outcome->made);
}

// The purge was reported as refused, because the queue's node is down.
TEST_F(LateRequestTest, PurgeThatReachedAFailedNodeHasAnUnknownOutcome) {
  Use("classic-0");
  Publish(3);
  client_.Call(amqp::QueuePurge{.queue = queue_->name}, [](const amqp::Method&) { FAIL(); });
  ASSERT_TRUE(Await([this] { return ReadyOn(4) == 0; }));
  Stall(4, 3);
  At(4).CutPower(0);
  ASSERT_TRUE(Await([this] { return !client_.IsOpen() || !client_.close_text().empty(); }));
  EXPECT_THAT(client_.close_text(), ::testing::HasSubstr("the outcome is unknown"));
}

TEST_F(LateRequestTest, NodeWithAnOldCatalogCannotRestoreAnOldLimit) {
  Use("quorum-1");
  MakeLeader(3);
  Stall(2, 3);
  ASSERT_TRUE(SetLimit(1));
  ExpectThatALaterLimitStays();
}

// n2 is responsible for the queue, and learns only the first of the two changes.
TEST_F(LateRequestTest, LimitThatWasClearedMeanwhileIsNotApplied) {
  Use("quorum-1");
  MakeLeader(3);
  Stall(2, 3);
  ASSERT_TRUE(SetLimit(1));
  Stall(1, 2);
  ASSERT_TRUE(world_.Order(cluster::DeletePolicy{.vhost = "/", .name = "limit"}));
  At(2).Pause();
  ASSERT_TRUE(Await([this] { return At(3).Find(queue_->group)->request_version() > 0; }));
  world_.timeline().Run(Seconds(1));  // The second change reaches the queue.
  Publish(3);
  At(2).Resume();
  EndStall(2, 3);
  world_.timeline().Run(Seconds(6));  // A request that was lost is repeated.
  EndStall(1, 2);
  EXPECT_EQ(LimitOn(3), std::nullopt);
  EXPECT_EQ(ReadyOn(3), 3u);
}

TEST_F(LateRequestTest, PolicyAppliesAlthoughTheQueueHasAHigherVersion) {
  Use("quorum-1");
  ASSERT_NO_FATAL_FAILURE(RaiseVersionAboveTheCatalog());
  ASSERT_TRUE(SetLimit(200));
  EXPECT_TRUE(Await([this] { return LimitOn(3) == 200u; }));
}

// The same version refuses n2 and n3, whose catalogs have different limits.
TEST_F(LateRequestTest, ConfigurationsKeepTheirOrderAboveAHigherVersion) {
  Use("quorum-1");
  MakeLeader(3);
  ASSERT_NO_FATAL_FAILURE(RaiseVersionAboveTheCatalog());
  const auto committed = [this] { return At(1).Find(broker::kCatalogGroup)->core()->commit(); };
  const raft::Index before = committed();
  ASSERT_TRUE(SetLimit(1));
  ASSERT_TRUE(Await([&] { return committed() > before + 1; }));  // n2 updates its catalog.
  Stall(2, 3);
  world_.timeline().Run(Seconds(1));
  ExpectThatALaterLimitStays();
}

// The catalog has lost few entries. Its index passes the queue's version between the two limits, so
// only n2 is refused.
TEST_F(LateRequestTest, ConfigurationsKeepTheirOrderWhileTheCatalogCatchesUp) {
  Use("quorum-1");
  MakeLeader(3);
  const auto committed = [this] { return At(1).Find(broker::kCatalogGroup)->core()->commit(); };
  ASSERT_NO_FATAL_FAILURE(RaiseVersionAboveTheCatalog(committed().value() + 8));
  const raft::Index before = committed();
  ASSERT_TRUE(SetLimit(1));
  ASSERT_TRUE(Await([&] { return committed() > before + 1; }));  // n2 updates its catalog.
  Stall(2, 3);
  world_.timeline().Run(Seconds(1));
  ExpectThatALaterLimitStays(/*other_entries=*/8);
}

TEST_F(LateRequestTest, LateCreationOnAFormerMemberCannotVote) {
  Use("quorum-1");
  ASSERT_TRUE(world_.Order(
      cluster::PlaceQueue{.group = queue_->group, .members = {NodeId(1), NodeId(2), NodeId(3)}}));
  ASSERT_TRUE(Await([this] { return At(4).Find(queue_->group) == nullptr; }));
  world_.timeline().Run(Seconds(1));  // The log deletes the replica.
  const replication::GroupSpec first{
      .group = queue_->group,
      .kind = replication::GroupKind::kQueue,
      .voters = {NodeId(2), NodeId(3), NodeId(4)},
      .state = broker::TypeOf(*queue_).initial_state(queue_->config)};
  At(4).Do(At(4).ShardOfGroup(first.group),
           [&first](Shard& shard) { EXPECT_TRUE(shard.CreateGroup(first).ok()); });
  ASSERT_TRUE(Await([this] { return At(4).Find(queue_->group) != nullptr; }));
  EXPECT_TRUE(At(4).Find(queue_->group)->core()->GetStatus().hard_state.amnesiac);
}

// n4 fails before it has moved the queue from its memory to the disk.
TEST_F(LateRequestTest, UnmovedQueueStaysUntilEachMemberHasDeniedAReplica) {
  cluster::DeclareQueue declare;
  declare.vhost = "/";
  declare.name = "unmoved";
  declare.durable = false;
  declare.members = {NodeId(4)};
  declare.home_incarnation = At(4).incarnation();
  ASSERT_TRUE(world_.Order(declare));
  Use("unmoved");
  ASSERT_TRUE(Await([this] { return At(4).Find(queue_->group) != nullptr; }));
  world_.timeline().Run(Seconds(1));  // The record of the group reaches the disk.
  At(4).Kill();
  cluster::PutPolicy mirror;
  mirror.policy.vhost = "/";
  mirror.policy.name = "ha";
  mirror.policy.pattern = "^unmoved$";
  mirror.policy.definition = {{"ha-mode", "exactly"}, {"ha-params", 3}};
  ASSERT_TRUE(world_.Order(mirror));
  ASSERT_TRUE(world_.Order(
      cluster::PlaceQueue{.group = queue_->group, .members = {NodeId(4), NodeId(2), NodeId(3)}}));
  Stall(3, 4);  // Its heartbeats still arrive.
  At(4).Start();
  const auto is_deleted = [this] {
    return world_.CatalogOf(At(1)).FindQueue("/", "unmoved") == nullptr;
  };
  EXPECT_FALSE(world_.timeline().Run(Seconds(25), is_deleted));
  EndStall(3, 4);
  EXPECT_TRUE(Await(is_deleted));
}

TEST(LateRequestSimTest, FindsARequestThatIsExecutedTwice) {
  BrokerSetup setup = CalmSetup();
  setup.chaos = Seconds(10);
  setup.every[static_cast<size_t>(node_sim::FaultKind::kLateRequests)] = Seconds(1);
  const seed_runs::SeedResult sound = Simulate(setup);
  EXPECT_FALSE(sound.violation.has_value()) << sound.violation->details;
  EXPECT_GT(sound.tally.Of("late_requests"), 50u);
  setup.host_bug = replication::HostBug::kTicketUsedAgain;
  EXPECT_TRUE(Simulate(setup).violation.has_value());
}

}  // namespace
}  // namespace warren::broker_sim
